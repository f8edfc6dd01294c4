// runner: needs haproxy
// runner: limit 600 s
/**
 * Counts the instructions that HAProxy runs per request with Valgrind, for the bundled libraries and for a hand-written
 * configuration. Unlike CPU time, the count does not depend on the machine's load.
 */
import { execFile, spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { Client } from "undici";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { ingress, Libraries, startBackend, workload } from "../libraries/harness/index.ts";
import { serve } from "../libraries/harness/proxy.ts";
import { recordRow } from "../support/report.ts";
import { needing } from "../support/skip.ts";
import { guardRules, GUARDS, handWrittenHaproxy } from "./hand-written.ts";

const [WARM_UP, REQUESTS] = [50, 200];
/** The ratios that a change to the libraries must not exceed. Lower them when they improve. */
const BUDGETS = { plain: 2, guarded: 2.35 };
const ONE_THREAD = "    nbthread 1\n";

/** Instructions per request for each host, on one connection. */
async function count(rendered) {
  const folder = mkdtempSync(join(tmpdir(), "haptic-callgrind-"));
  const [prefix, output] = [`--vgdb-prefix=${folder}/vgdb`, join(folder, "out")];
  const valgrind = ["valgrind", "--tool=callgrind", "--instr-atstart=no", `--callgrind-out-file=${output}`, prefix];
  const control = (...command) => promisify(execFile)("vgdb", [prefix, ...command]);
  const proxy = await serve(rendered, {}, valgrind);
  const client = new Client(`http://${proxy.address}:8080`, { keepAliveTimeout: 60_000 });
  const send = async (host, first, requests) => {
    for (let n = first; n < first + requests; n++) {
      const { statusCode, body } = await client.request({ method: "GET", path: `/items/${n}`, headers: { host } });
      await body.dump();
      assert.is(statusCode, 200);
    }
  };
  try {
    await control("instrumentation", "on");
    const counts = {};
    for (const [index, name] of Object.keys(BUDGETS).entries()) {
      await send(`${name}.test`, 0, WARM_UP);
      await control("zero");
      await send(`${name}.test`, WARM_UP, REQUESTS);
      await control("dump");
      counts[name] = Number(/^summary: (\d+)/m.exec(readFileSync(`${output}.${index + 1}`, "utf8"))[1]) / REQUESTS;
    }
    return counts;
  } finally {
    await client.close();
    await proxy.close();
    rmSync(folder, { recursive: true });
  }
}

function handWritten({ address, port }) {
  const sections = handWrittenHaproxy({
    binds: ['"${HAPTIC_BIND_ADDRESS}:8080"'],
    map: "routes.map",
    guards: guardRules("guarded.test"),
    endpoint: `${address}:${port}`,
  });
  const head = `global\n${ONE_THREAD} stats socket "\${HAPTIC_WORKER_SOCKET}"\n`;
  const defaults = "defaults\n mode http\n timeout client 60s\n timeout server 60s\n timeout connect 5s\n";
  const files = { "haproxy.cfg": head + defaults + sections, "routes.map": "plain.test/ app\nguarded.test/ app\n" };
  return { version: "3.4", files: new Map(Object.entries(files)) };
}

needing(test, spawnSync("vgdb", ["--help"]).error && "needs valgrind")(
  "plain and guarded requests stay within their instruction budgets",
  async () => {
    const backend = await startBackend("web");
    const libraries = new Libraries({ snippets: { "global-settings-900-threads": ONE_THREAD } }).put(
      workload(backend),
      ingress("plain", { "plain.test/": "web" }),
      ingress("guarded", { "guarded.test/": "web" }, {}, GUARDS),
    );
    const [own, floors] = [await count(await libraries.render()), await count(handWritten(backend))];
    for (const [name, budget] of Object.entries(BUDGETS)) {
      const [p50, floor] = [own[name], floors[name]];
      const ratio = p50 / floor;
      recordRow({ name: `${name} request, instructions`, objects: 2, p50, p95: p50, p99: p50, max: p50, floor, ratio });
      assert.ok(ratio <= budget, `${name}: ${p50} instructions against ${floor} by hand`);
    }
  },
);

test.run();
