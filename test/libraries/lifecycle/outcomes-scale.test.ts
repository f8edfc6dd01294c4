// runner: tier full
// runner: limit 400 s
/** The CPU time that an agent and its HAProxy spend on request outcomes, with 10,000 routes and backends in use. */
import { readFileSync } from "node:fs";
import { Agent, get } from "node:http";
import * as assert from "uvu/assert";
import { agentPaths } from "../../../src/agent/index.ts";
import { Outcomes } from "../../../src/agent/outcomes/outcomes.ts";
import { mapConcurrently } from "../../../src/common/concurrency.ts";
import { RequestOutcomes } from "../../../src/controller/report/traffic/request-outcomes.ts";
import { connectWorker } from "../../../src/adapters/haproxy/index.ts";
import { podSuite } from "./pod.ts";
import { startApps } from "./services.ts";

const BACKENDS = 10_000;
const FAILING = 100;
const MINUTES = 4;
const POLL_MS = 5_000;
const [good] = await startApps("good", 1);
const [bad] = await startApps("bad", 1);
bad.status = 500;
const serverOf = ({ address, port }): string =>
  `[]any{map[string]any{"name": "s", "address": "${address}", "port": ${port}}}`;
const snippets = {
  "backends-700-many": `
{% import "util-backend" for Backend %}
{% for i := 0; i < ${BACKENDS}; i++ %}
{% servers := ${serverOf(good)} %}
{% if i < ${FAILING} %}{% servers = ${serverOf(bad)} %}{% end %}
{{ Backend("default_service-" + i + "_80", servers, map[string]any{}) }}
{% end %}

frontend many
    mode http
    timeout client 30s
    # Idle connections to the pods would close during the measurement.
    option http-server-close
    bind "\${HAPTIC_WORKER_SOCKET}.many"
    http-request set-var-fmt(txn.route_id) ingress/default/site-%[path,bytes(1)]/0123abcd
    http-request set-var-fmt(txn.backend_name) default_service-%[path,bytes(1)]_80
{{ render "frontend-filters-998-route-outcomes" }}
    use_backend %[var(txn.backend_name)]
`,
};

/** User and system time in milliseconds. The kernel counts in hundredths of a second. */
function cpuOf(pid: string): number {
  const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ")[1].split(" ");
  return (Number(fields[11]) + Number(fields[12])) * 10;
}
const ownCpu = (): number => (process.cpuUsage().user + process.cpuUsage().system) / 1_000;

podSuite("request outcomes among 10,000 backends", { snippets }, (test) => {
  test("collecting takes at most 1 % of a core, and loses no request", async (pod) => {
    const rendered = await pod.libraries.render();
    const { plan } = rendered.result;
    await pod.apply(rendered);
    // The test polls instead of the agent, with its own clock.
    await pod.agent().close();
    const paths = agentPaths({ baseDir: pod.baseDir });
    const pid = await pod.workerPid();
    const agent = new Agent({ keepAlive: true });
    const request = (index: number) =>
      new Promise((resolve, reject) => {
        const options = { socketPath: `${paths.workerSocket}.many`, path: `/${index}`, agent };
        get(options, (response) => response.resume().on("end", resolve)).on("error", reject);
      });
    let now = 0;
    let cursor = "";
    let counted = 0;
    let byRoute = 0;
    let leaderMs = 0;
    let agentMs = 0;
    let haproxyMs = 0;
    const outcomes = new Outcomes({ connect: () => connectWorker(paths), monotonic: () => now, wallClock: Date.now });
    const leader = new RequestOutcomes(() => now);
    try {
      ({ cursor } = await outcomes.report(cursor));
      for (let minute = 0; minute < MINUTES; minute++) {
        await mapConcurrently([...Array.from({ length: BACKENDS }).keys()], 16, request);
        const before = [ownCpu(), cpuOf(pid)];
        for (let poll = 0; poll < 60_000 / POLL_MS; poll++) {
          now += POLL_MS + 50;
          const report = await outcomes.report(cursor);
          assert.ok(JSON.stringify(report).length < 2_000_000);
          cursor = report.cursor;
          for (const { backend, requests } of report.readings.flatMap(({ backends }) => backends)) {
            if (backend.startsWith("default_service-")) counted += requests;
          }
          for (const { successes } of report.readings.flatMap(({ routes }) => routes)) byRoute += successes;
          const leaderBefore = ownCpu();
          leader.add([report]);
          leader.judge(plan, undefined, [true]);
          leaderMs += ownCpu() - leaderBefore;
        }
        agentMs += ownCpu() - before[0];
        haproxyMs += cpuOf(pid) - before[1];
      }
    } finally {
      agent.destroy();
      await pod.startAgent();
    }
    agentMs -= leaderMs;
    const percent = (ms: number): string => `${((100 * ms) / now).toFixed(2)} %`;
    console.log(
      `\n  note: of one core: agent ${percent(agentMs)}, HAProxy ${percent(haproxyMs)}, leader ${percent(leaderMs)}`,
    );
    assert.is(counted, BACKENDS * MINUTES);
    assert.is(byRoute, (BACKENDS - FAILING) * MINUTES);
    assert.ok(agentMs + haproxyMs <= now / 100, percent(agentMs + haproxyMs));
  });
});
