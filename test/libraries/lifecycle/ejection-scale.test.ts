// runner: tier full
// runner: limit 300 s
/** The agent's periodic search for failing servers to eject does work only for the backends that have failures. */
import * as assert from "uvu/assert";
import { Ejector } from "../../../src/agent/ejection/ejector.ts";
import { agentPaths } from "../../../src/agent/index.ts";
import { connectWorker } from "../../../src/adapters/haproxy/index.ts";
import { ingress } from "../harness/index.ts";
import { podSuite } from "./pod.ts";
import { serving, startApps } from "./services.ts";

const [bad, good] = await startApps("app", 2);
const snippets = {
  "backends-700-idle": `
{% import "util-backend" for Backend %}
{% for i := 0; i < 10000; i++ %}
{{ Backend("idle-" + i, []any{map[string]any{"name": "s", "address": "127.0.78.1", "port": 80}}, map[string]any{}) }}
{% end %}
`,
};

podSuite("ejection among 10,000 backends", { snippets }, (test) => {
  test("outlier detection reads server statistics only for the backend that has failures", async (pod) => {
    await pod.deploy(serving("app", [bad, good]), ingress("site", { "site.test/": "app" }));
    // The test runs the rounds instead of the agent.
    await pod.agent().close();
    const session = await connectWorker(agentPaths({ baseDir: pod.baseDir }));
    const sent: string[] = [];
    const batch = session.batch.bind(session);
    const command = session.command.bind(session);
    session.batch = (lines) => (sent.push(...lines), batch(lines));
    session.command = (line) => (sent.push(line), command(line));
    const ejector = new Ejector({ session: () => session, monotonic: () => performance.now(), note() {} });
    const round = async (): Promise<string[]> => {
      for (let request = 0; request < 6; request++) assert.match(String(await pod.outcome("site.test")), "app-");
      if (await ejector.inspect()) await ejector.probe().then(() => ejector.apply());
      return sent.splice(0);
    };
    try {
      for (let turn = 0; turn < 3; turn++) assert.is((await round()).length, 2);
      bad.refuse();
      const commands = [...(await round()), ...(await round()), ...(await round())];
      assert.is(ejector.ejectedServers, 1);
      assert.ok(commands.length < 20, commands.join("\n"));
      assert.equal(
        [...new Set(commands.filter((line) => line.startsWith("show stat")))],
        ["show stat default_app_80 4 -1"],
      );
    } finally {
      session.close();
      await bad.recover();
      await pod.startAgent();
    }
  });
});
