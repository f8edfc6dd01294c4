/**
 * Tests, for either API server, that a broken object affects only itself: other changes are still served within 5 s.
 */
import { connect as connectTls } from "node:tls";
import type { Test } from "uvu";
import * as assert from "uvu/assert";
import { eventually } from "../../support/poll.ts";
import { Cluster, CONFIG, type FaultView } from "../harness/cluster.ts";
import { served } from "../harness/hosts.ts";
import type { Network } from "../harness/isolation.ts";
import { underLoad } from "../harness/load.ts";
import type { ApiChoice } from "../harness/planes.ts";
import { HOST, NAME, OTHER_HOST, Site } from "../harness/site.ts";
import { tlsSecret } from "../../unit/examples/objects.ts";
import { needing } from "../../support/skip.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { clusterVersion } from "../../support/tier.ts";

const SNIPPET = "global-top-900-edit";
const DEFAULT_NAME = "default.example";
/** Other objects' changes are served within this time, whatever is broken. */
const OTHERS_MS = 5_000;

interface ConfigObject {
  readonly status?: {
    readonly conditions?: readonly {
      readonly type: string;
      readonly status: string;
      readonly reason: string;
      readonly message: string;
    }[];
  };
}
interface EventObject {
  readonly involvedObject: { readonly kind: string; readonly name: string };
  readonly type: string;
  readonly reason: string;
  readonly message: string;
}

function secretOf(name: string, certificate: string, key: string): object {
  const { metadata: _, ...rest } = tlsSecret(name, certificate, key) as { metadata: object };
  return { ...rest, metadata: { name, namespace: "default" } };
}

/** The common name of the certificate that is presented for `host`. */
function certificateName(cluster: Cluster, pod: number, host: string): Promise<string> {
  return new Promise((done, failed) => {
    const socket = connectTls(
      { host: cluster.address(pod), port: 8443, servername: host, rejectUnauthorized: false },
      () => {
        done(String(socket.getPeerCertificate().subject.CN));
        socket.destroy();
      },
    );
    socket.once("error", failed);
  });
}

export function faultProof(base: Test, network: Network, api: ApiChoice): void {
  const missing = network.missing ?? api.missing ?? missingHaproxy(clusterVersion);
  const test = needing(base, missing);
  let cluster: Cluster;
  let site: Site;
  test.before(async () => {
    cluster = new Cluster({ api, version: clusterVersion, pods: 2, prefix: network.prefix });
    await cluster.start();
    // Hosts whose own certificate is broken get this one.
    const standard = await cluster.authority.issue([DEFAULT_NAME], "server");
    await cluster.apply(secretOf("default-certificate", standard.certificate, standard.key));
    site = new Site(cluster);
    await site.create({ endpoints: 1, otherTls: true });
  });
  test.after(() => cluster.close());

  const config = async (): Promise<ConfigObject> =>
    (await cluster.client.get(CONFIG.target, CONFIG.name)) as unknown as ConfigObject;
  const validated = async (): Promise<{ status: string; reason: string; message: string } | undefined> =>
    (await config()).status?.conditions?.find(({ type }) => type === "Validated");
  const events = async (kind: string, name: string): Promise<readonly EventObject[]> => {
    const { items } = await cluster.client.list({ apiVersion: "v1", resource: "events", namespace: "default" });
    return (items as unknown as EventObject[]).filter(
      ({ involvedObject }) => involvedObject.kind === kind && involvedObject.name === name,
    );
  };

  /**
   * Moves another Service's endpoint and adds a host under load. Both must be served in time, with no failed request.
   */
  const othersFlow = async (): Promise<void> => {
    const report = await underLoad(cluster, { host: HOST }, async () => {
      await served(cluster, OTHER_HOST, { deadlineMs: OTHERS_MS, by: await site.moveOther() });
      const host = await site.newHost();
      await served(cluster, host, { deadlineMs: OTHERS_MS });
      await served(cluster, host, { tls: true, deadlineMs: OTHERS_MS });
    });
    site.unharmed(report, 0);
  };

  /** Before 3.4, the backend of a new host needs a reload. */
  const notReloaded = async (pids: unknown): Promise<void> => {
    if (clusterVersion === "3.4") assert.equal(await cluster.workerPids(), pids);
  };

  /** Waits until the fault is reported at the debug endpoint and in the log. */
  const named = async (object: string, reason: string, text: RegExp): Promise<void> => {
    let faults: readonly FaultView[] = [];
    await eventually(`the debug endpoint names ${object} ${reason}`, async () => {
      faults = await cluster.faults();
      return faults.some((one) => one.object === object && one.reason === reason && text.test(one.message));
    }).catch((error: unknown) => {
      throw new Error(`${String(error)}\n${JSON.stringify(faults)}\n${cluster.tail()}`, { cause: error });
    });
    await eventually(`the log names ${object}`, () =>
      cluster.lines.some((line) => line.includes('"msg":"Fault"') && line.includes(object) && text.test(line)),
    );
  };

  const cleared = async (): Promise<void> => {
    await eventually("no fault is left", async () => (await cluster.faults()).length === 0);
    await eventually("the configuration's condition is well", async () => (await validated())?.status === "True");
  };

  // The libraries' own tests render each edit and run HAProxy on it before it can reach a pod.
  const edits = [
    {
      what: "does not compile",
      edit: `{% if %}\n`,
      reason: "ConfigInvalid",
      text: /global-top-900-edit/,
    },
    {
      what: "does not render",
      edit: `{% fail("nobody may serve this") %}\n`,
      reason: "TestsFailed",
      text: /nobody may serve this/,
    },
    {
      what: "names a field that the API server's schema does not have",
      edit: `{% for _, i := range resources.ingresses.List() %}{{ i.spec.ingressClassNam }}{% end %}\n`,
      reason: "ConfigInvalid",
      text: /has no field ingressClassNam[^]*did you mean \\?"ingressClassName/,
    },
    {
      what: "HAProxy refuses",
      // Messages show a rejected word only if it resembles a keyword.
      edit: `backend broken\n    retrys 3\n`,
      reason: "TestsFailed",
      text: /unknown keyword 'retrys'[^]*line 2 of global-top-900-edit/,
    },
  ] as const;
  const CONFIG_OBJECT = `HAProxyTemplateConfig default/${CONFIG.name}`;

  for (const { what, edit, reason, text } of edits) {
    test(`${api.name}: a template edit that ${what} is reported, and other changes still deploy`, async () => {
      const pids = await cluster.workerPids();
      await cluster.setSnippet(SNIPPET, edit);
      try {
        await named(CONFIG_OBJECT, reason, text);
        await eventually("the condition names it", async () => {
          const condition = await validated();
          return condition?.status === "False" && condition.reason === "ConfigInvalid" && text.test(condition.message);
        });
        await eventually("an Event names it", async () =>
          (await events("HAProxyTemplateConfig", CONFIG.name)).some(
            (event) => event.type === "Warning" && text.test(event.message),
          ),
        );
        await othersFlow();
        await named(CONFIG_OBJECT, reason, text);
        await notReloaded(pids);
      } finally {
        await cluster.setSnippet(SNIPPET, undefined);
      }
      await cleared();
      await othersFlow();
    });
  }

  test(`${api.name}: a broken TLS Secret delays no other change, and is reported until it is fixed`, async () => {
    const pids = await cluster.workerPids();
    const good = await cluster.authority.issue([HOST], "server");
    const other = await cluster.authority.issue([HOST], "server");
    const secret = `${NAME}-tls`;
    // The key does not match the certificate. HAProxy would reject this file, and with it the whole configuration.
    await cluster.apply(secretOf(secret, good.certificate, other.key));
    await named(`Secret default/${secret}`, "InvalidCertificate", /key/i);
    await eventually("an Event on the Secret names it", async () =>
      (await events("Secret", secret)).some(
        ({ type, reason }) => type === "Warning" && reason === "InvalidCertificate",
      ),
    );
    await served(cluster, OTHER_HOST, { tls: true, deadlineMs: OTHERS_MS, by: await site.moveOther() });
    const host = await site.newHost();
    await served(cluster, host, { deadlineMs: OTHERS_MS });
    await served(cluster, host, { tls: true, deadlineMs: OTHERS_MS });
    // The affected host is still served, with the default certificate, and its endpoints are still updated.
    const [own] = await cluster.newEndpoints(NAME, 1);
    await cluster.setEndpoints(NAME, [own!]);
    await served(cluster, HOST, { deadlineMs: OTHERS_MS, by: own!.pod });
    for (const pod of cluster.pods.keys()) assert.is(await certificateName(cluster, pod, HOST), DEFAULT_NAME);
    assert.is((await validated())?.status, "True", "the configuration is not to blame");
    await cluster.apply(secretOf(secret, good.certificate, good.key));
    await served(cluster, HOST, { tls: true, deadlineMs: OTHERS_MS });
    await cleared();
    await eventually("an Event on the Secret answers it", async () =>
      (await events("Secret", secret)).some(({ type, reason }) => type === "Normal" && reason === "Resolved"),
    );
    await notReloaded(pids);
  });
}
