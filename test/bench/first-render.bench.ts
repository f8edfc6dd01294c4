// runner: limit 900 s
/**
 * Compares the first render of Ingresses with ordinary annotations to that of bare ones (the "floor"). Each render has
 * a new process with the controller's flags. HAPTIC_BENCH_ROUTES sets the size (default 1000).
 */
import { execFileSync } from "node:child_process";
import { test } from "uvu";
import { nodeFlags, withMallocSettings } from "../../bin/node-flags.mjs";
import { recordRow } from "../support/report.ts";

const ROUTES = Number(process.env["HAPTIC_BENCH_ROUTES"] ?? 1000);
const ROUNDS = 3;

function measure(kind: "bare" | "annotated") {
  const script = `${import.meta.dirname}/first-render/render-process.ts`;
  const args = [...nodeFlags("run"), "--expose-gc", script, kind, String(ROUTES)];
  return JSON.parse(
    execFileSync(process.execPath, args, { encoding: "utf8", env: withMallocSettings("run", process.env) }),
  );
}

test("the first render of annotated Ingresses, against bare ones", () => {
  const rounds = Array.from({ length: ROUNDS }, () => ({ bare: measure("bare"), annotated: measure("annotated") }));
  for (const [field, name] of [
    ["cpuMs", "first render with annotations, CPU"],
    ["kibPerRoute", "first render with annotations, retained KiB per route"],
  ]) {
    const sorted = (kind) => rounds.map((round) => round[kind][field]).sort((a, b) => a - b);
    const p50 = sorted("annotated")[ROUNDS >> 1];
    const floor = sorted("bare")[ROUNDS >> 1];
    const max = sorted("annotated").at(-1);
    recordRow({ name, objects: ROUTES, p50, p95: max, p99: max, max, floor, ratio: p50 / floor });
  }
});

test.run();
