/** Asks the live page, `doctor` and `explain` about the routes of a pod, with what its agent reports. */
import * as assert from "uvu/assert";
import { RequestOutcomes } from "../../../src/controller/report/traffic/request-outcomes.ts";
import { explainForClient } from "../../../src/diagnosis/client/index.ts";
import { checkBackends } from "../../../src/toolkit/doctor/checks/reported.ts";
import { parseRequest, startSandbox } from "../../../src/diagnosis/explain/index.ts";
import { testHaproxy } from "../../support/parts.ts";
import { eventually } from "../../support/poll.ts";
import { startRoutesServer } from "../../support/routes-server.ts";
import type { LivePod } from "../lifecycle/pod.ts";

const SETTINGS = {
  ports: { http: 8080, https: 8443 },
  publicPorts: { http: 80, https: 443 },
  defaultCertificate: { namespace: "default", name: "default-certificate" },
};

export type Tools = Awaited<ReturnType<typeof startTools>>;

export async function startTools(pod: LivePod) {
  const { result, version } = await pod.libraries.render();
  const began = Date.now();
  let now = began;
  const requests = new RequestOutcomes(() => now);
  const page = await startRoutesServer({ now: () => began });
  const sandbox = await startSandbox(result.plan, testHaproxy(version)!, false);
  let cursor = "";
  const status = () => ({ backendFindings: [...requests.findings.values()] });

  function explain(host: string, header: [string, string][] = []) {
    const subject = {
      outcome: { result, problems: [], isolated: [] },
      objects: [],
      facts: { ...status(), basis: { source: "deployed" }, notChecked: [], quarantined: [], failing: [] },
      renderWith: async () => undefined,
      locate: async () => undefined,
    };
    const probe = parseRequest(`http://${host}/`, { request: "GET", header, client: "192.0.2.1" });
    return explainForClient(subject, sandbox, SETTINGS, probe);
  }

  async function route(host: string) {
    const { id } = (await page.list(`search=${host}`)).rows.find((row) => row.host === host);
    return (await page.get(`route?id=${id}`)).route;
  }

  return {
    page,
    explain,
    route,
    /** Waits for the agent's next reading of the routes, which comes `laterMs` after the last for the controller. */
    async poll(laterMs = 0): Promise<void> {
      now += laterMs;
      await eventually("the routes are read", async () => {
        const report = await pod.client.outcomes(cursor);
        cursor = report.cursor;
        requests.add([report]);
        return report.readings.some(({ routes }) => routes.length > 0);
      });
      requests.judge(result.plan, new Map(), [true]);
      await page.show(pod.libraries, [], [], { requestFindings: requests.findings, traffic: requests.traffic });
    },
    /** The page's health and findings. Fails unless `doctor` and `explain` have the same observed findings. */
    async verdict(host: string): Promise<string> {
      const { health, findings, object } = await route(host);
      const observed = findings.filter(({ cause }) => cause.includes("recent requests"));
      const objects = new Set([object, ...observed.map((finding) => finding.object)]);
      const doctor = await Array.fromAsync(checkBackends({ published: async () => ({ status: status() }) }));
      assert.equal(
        doctor
          .filter((finding) => objects.has(finding.object))
          .map(({ severity, cause }) => `${severity} ${cause}`)
          .sort(),
        observed.map(({ cause }) => `warning ${cause}`).sort(),
      );
      const explained = (await explain(host)).findings.filter(({ cause }) => cause.includes("recent requests"));
      assert.equal(new Set(explained), new Set(observed));
      return [health, ...findings.map(({ code, cause }) => `${code}: ${cause}`)].join(" ");
    },
    close: () => Promise.all([page.close(), sandbox.close()]),
  };
}
