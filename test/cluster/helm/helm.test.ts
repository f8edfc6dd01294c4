// runner: tier full
// runner: needs kubernetes, helm
/** helm has the same effects and output on the embedded API as on a real kube-apiserver. */
// runner: limit 600 s
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { startEmbeddedApi } from "../../../src/toolkit/devcluster/api/index.ts";
import type { EmbeddedApi } from "../../../src/toolkit/devcluster/api/index.ts";
import { missingPrograms, programPath } from "../../parts/index.ts";
import { needing } from "../../support/skip.ts";
import { kubectl as run } from "../contract/kubectl.ts";
import type { Target } from "../contract/kubectl.ts";
import { missingIsolatedPlane, type RealPlane, startIsolatedPlane } from "../kube/real-plane.ts";
import { commands } from "./commands.ts";
import type { HelmCommand } from "./commands.ts";
import { mask } from "./mask.ts";
import { withoutVersionSkew } from "../contract/version-skew.ts";

const test = needing(suite("helm contract"), missingIsolatedPlane() ?? missingPrograms("helm"));

interface Side {
  readonly name: string;
  readonly prefix: readonly string[];
  readonly kubeconfig: string;
}

let plane: RealPlane | undefined;
let folder = "";
let api: EmbeddedApi | undefined;
let sides: readonly Side[] = [];

test.before(async () => {
  plane = await startIsolatedPlane("127.98.23.1", "namespace-controller,garbage-collector-controller");
  folder = await mkdtemp(join(tmpdir(), "haptic-helm-"));
  api = await startEmbeddedApi({ host: "127.98.24.1" });
  const kubeconfig = join(folder, "kubeconfig");
  await writeFile(kubeconfig, api.kubeconfig);
  sides = [
    { name: "embedded", prefix: [], kubeconfig },
    { name: "real", prefix: plane.prefix, kubeconfig: plane.kubeconfig },
  ];
  for (const { name } of sides) await mkdir(join(folder, name));
});

test.after(async () => {
  await api?.close();
  await plane?.close();
  if (folder !== "") await rm(folder, { recursive: true, force: true });
});

/** Each server gets its own HOME, because helm and kubectl cache discovery data there. */
function target({ name, prefix, kubeconfig }: Side, program: HelmCommand["program"]): Target {
  const path = programPath(program);
  return {
    command: [...prefix, path],
    environment: { PATH: process.env["PATH"], HOME: join(folder, name), KUBECONFIG: kubeconfig },
  };
}

async function shown(side: Side, command: HelmCommand): Promise<string> {
  const { code, stdout, stderr } = await run(target(side, command.program), command.line, import.meta.dirname);
  const lines = (text: string): string =>
    command.unordered === true
      ? withoutVersionSkew(mask(text)).split("\n").toSorted().join("\n")
      : withoutVersionSkew(mask(text));
  return `exit ${String(code)}\n${lines(stdout)}--- errors\n${lines(stderr)}`;
}

for (const [i, command] of commands.entries()) {
  test(`${i + 1}: ${command.program} ${command.line} prints the same on the embedded and a real API server`, async () => {
    const [embedded, real] = await Promise.all(sides.map((side) => shown(side, command)));
    assert.ok(embedded !== undefined && real !== undefined);
    assert.fixture(embedded, real);
    if (command.succeeds === true) assert.match(real, /^exit 0\n/, real);
  });
}

test.run();
