// runner: needs kubectl
// runner: limit 300 s
/**
 * Applies templates that never finish or use too much memory to a running controller. Each is rejected with its source
 * location, while the controller responds to probes, renews its Lease and deploys other objects' changes. The same
 * holds if an object's content makes a template run away.
 */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { eventually } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { Cluster, CONFIG, type FaultView } from "../harness/cluster.ts";
import { hostObjects, served } from "../harness/hosts.ts";
import { isolated } from "../harness/isolation.ts";
import { apiServers } from "../harness/planes.ts";
import { KUBELET_MS, probe, type ProbeReport } from "../harness/probe.ts";

const network = await isolated(import.meta.filename);
const test = needing(base, network.missing ?? missingHaproxy("3.4"));

const HOST = "app.example";
const LONG = '{% s := "aaaaaaaa" %}{% for i in seq(20) %}{% s = s + s %}{% end %}';
/** Lines to append to the main template. Each `@` marks a position at which the error may be reported. */
const RUNAWAYS: readonly (readonly [what: string, line: string, message: RegExp])[] = [
  ["an endless loop", "{% @for %}{% end %}", /fuel limit reached/],
  [
    "exponential recursion",
    "{% macro M(n int) %}{% if n > 0 %}{{ M@(n-1) }}{{ M@(n-1) }}{% end %}{% end %}{{ M(100) }}",
    /fuel limit reached/,
  ],
  ["a huge sequence", "{{ len(seq@(1000000000)) }}", /1000000000 numbers are too many/],
  ["a huge string", '{% s := "aaaaaaaa" %}{% for %}{% s = s @+ s %}{% end %}', /a string of more than 32 MiB/],
  ["a very slow regex", `${LONG}{{ regex_search@(s, "(a*)*(b|a*)*c$") }}`, /too much work without a pause/],
  [
    "a huge sort",
    "{{ len(sort_by@(seq(200000), func(a any, b any) int { return toint(b) - toint(a) })) }}",
    /too much work without a pause/,
  ],
];

interface Condition {
  readonly type: string;
  readonly status: string;
  readonly reason: string;
  readonly message: string;
  readonly observedGeneration?: number;
}
interface Snippet {
  readonly template: string;
  readonly incremental?: object;
}
interface ConfigObject {
  readonly metadata: { readonly generation?: number };
  readonly spec: {
    readonly haproxyConfig: { readonly template: string };
    readonly templateSnippets: Readonly<Record<string, Snippet>>;
  };
  readonly status?: {
    readonly conditions?: readonly Condition[];
  };
}

let cluster: Cluster;
let good: ConfigObject["spec"];

const config = async (): Promise<ConfigObject> =>
  (await cluster.client.get(CONFIG.target, CONFIG.name)) as unknown as ConfigObject;
const validated = async () => (await config()).status?.conditions?.find(({ type }) => type === "Validated");
/** Waits until the controller has accepted the newest configuration. */
async function accepted(): Promise<void> {
  let seen: Condition | undefined;
  await eventually(
    "the newest configuration is in force",
    async () => {
      const { generation } = (await config()).metadata;
      seen = await validated();
      return seen?.status === "True" && seen.observedGeneration === generation;
    },
    60_000,
  ).catch((error: unknown) => {
    throw new Error(`${String(error)}\n${seen?.message ?? ""}`, { cause: error });
  });
}
/** Changes the configuration as a user would, by applying the whole object with kubectl. */
async function applyConfig(change: object): Promise<void> {
  const { metadata: _, status: __, ...rest } = (await config()) as unknown as { metadata: object; status: object };
  const spec = { ...(rest as ConfigObject).spec, ...change };
  await cluster.apply({ ...rest, spec, metadata: { name: CONFIG.name, namespace: "default" } });
}

test.before(async () => {
  cluster = new Cluster({ api: apiServers.embedded, version: "3.4", pods: 1, example: true, prefix: network.prefix });
  await cluster.start();
  for (const name of ["app", "other"]) await cluster.apply(...(await hostObjects(cluster, name, `${name}.example`)));
  await served(cluster, HOST, { limitMs: 40_000 });
  await served(cluster, "other.example");
  await cluster.settled();
  good = (await config()).spec;
});
test.after(() => cluster.close());

/** Changes another Service's endpoints and waits until the change is served. */
async function othersFlow(): Promise<void> {
  const [moved] = await cluster.newEndpoints("other", 1);
  await cluster.setEndpoints("other", [moved!]);
  await served(cluster, "other.example", { by: moved!.pod, limitMs: 10_000 });
}

/** The renewal times that the Lease showed while the runaway templates ran. */
const renewals: number[] = [];
async function lookAtLease(): Promise<void> {
  const lease = { apiVersion: "coordination.k8s.io/v1", resource: "leases", namespace: "default" };
  const { renewTime } = (await cluster.client.get(lease, "haptic-leader"))["spec"] as { renewTime?: string };
  const at = Date.parse(renewTime ?? "");
  if (at !== renewals.at(-1)) renewals.push(at);
}
/** The election's `renewDeadline`: a leader that does not renew the Lease for this long stops leading. */
const RENEW_DEADLINE_MS = 20_000;

/** Runs `during`, and asserts that a kubelet's liveness probe would have succeeded throughout. */
async function whileProbed(what: string, during: () => Promise<void>): Promise<void> {
  const stop = probe("http://127.0.0.1:6060/healthz");
  const looking = setInterval(() => void lookAtLease().catch(() => undefined), 500);
  let report: ProbeReport;
  try {
    await during();
  } finally {
    clearInterval(looking);
    report = await stop();
  }
  process.stdout.write(`${what}: ${report.answers} probes, longest ${Math.round(report.longestMs)} ms\n`);
  assert.equal(report.failures, []);
  assert.ok(report.answers > 10, `${report.answers} answers`);
  assert.ok(report.longestMs < KUBELET_MS, `an answer took ${Math.round(report.longestMs)} ms`);
}

for (const [what, marked, message] of RUNAWAYS) {
  test(`a template with ${what} is rejected with its location, and HAProxy keeps serving`, async () => {
    const text = good.haproxyConfig.template.replace(/\n*$/, "\n");
    const line = text.split("\n").length;
    const parts = marked.split("@");
    const places = parts.slice(1).map((_, i) => `haproxy.cfg:${line}:${parts.slice(0, i + 1).join("").length + 1}:`);
    const pids = await cluster.workerPids();
    await whileProbed(what, async () => {
      await applyConfig({ haproxyConfig: { template: `${text}${parts.join("")}\n` } });
      const refused = eventually(
        "the condition names it",
        async () => {
          const { generation } = (await config()).metadata;
          const condition = await validated();
          return condition?.status === "False" && condition.observedGeneration === generation && condition;
        },
        60_000,
      );
      // Other changes must be served both during validation and after the rejection.
      await othersFlow();
      const { reason, message: told } = await refused;
      assert.is(reason, "ConfigInvalid");
      assert.match(told, message);
      assert.ok(
        places.some((place) => told.startsWith(place)),
        `${places.join(" or ")} is not where the message begins:\n${told}`,
      );
      await othersFlow();
    });
    const faults = await cluster.variable<readonly FaultView[]>("faults");
    assert.ok(faults.some((fault) => fault.reason === "ConfigInvalid" && message.test(fault.message)));
    assert.equal(await cluster.workerPids(), pids);
  });
}

const WORK = 'toint(item | dig_string("0", "metadata", "annotations", "work"))';

test("an Ingress that exceeds the template execution limit is reported, and other changes still deploy", async () => {
  const [name, snippet] = Object.entries(good.templateSnippets).find(
    ([, { incremental, template }]) => incremental !== undefined && template.includes("planRegistry.Backend("),
  )!;
  const template = `{%- for i := 0; i < ${WORK}; i++ -%}{%- end -%}\n${snippet.template}`;
  await applyConfig({
    haproxyConfig: good.haproxyConfig,
    templateSnippets: { ...good.templateSnippets, [name]: { ...snippet, template } },
  });
  await accepted();
  await whileProbed("an object's annotation", async () => {
    await cluster.kubectl(["annotate", "ingress", "app", "work=1000000000000"]);
    await eventually(
      "the object is named",
      async () => {
        const faults = await cluster.variable<readonly FaultView[]>("faults");
        return faults.some(
          ({ object, message }) =>
            object === "Ingress default/app" && new RegExp(`${name}:1:\\d+: .*fuel limit`).test(message),
        );
      },
      60_000,
    );
    await othersFlow();
  });
  await cluster.kubectl(["annotate", "ingress", "app", "work-"]);
  await eventually("nothing is wrong any more", async () => (await cluster.faults()).length === 0, 60_000);
  await served(cluster, HOST);
});

test("an Ingress that makes the main template loop too long is rejected, with the template line", async () => {
  // Read the annotation once. Reading it in each of fifty million iterations takes a minute on a slow processor.
  const line = `{%- for _, item := range resources.ingresses.List() -%}{%- work := ${WORK} -%}{%- for i := 0; i < work; i++ -%}{%- end -%}{%- end -%}`;
  const text = good.haproxyConfig.template.replace(/\n*$/, "\n");
  // The previous test's snippet reads the same annotation and would fail first.
  await applyConfig({ haproxyConfig: { template: `${text}${line}\n` }, templateSnippets: good.templateSnippets });
  await accepted();
  const pids = await cluster.workerPids();
  await whileProbed("an object's annotation in the main template", async () => {
    await cluster.kubectl(["annotate", "ingress", "app", "work=1000000000000"]);
    const { message } = await eventually(
      "the object is quarantined",
      async () => (await cluster.variable("inputRejections")).find(({ object }) => object.name === "app") ?? false,
      60_000,
    );
    assert.match(message, new RegExp(`^haproxy\\.cfg:${text.split("\n").length}:\\d+: .*fuel limit`), message);
    await served(cluster, HOST);
    await othersFlow();
  });
  assert.equal(await cluster.workerPids(), pids);
  await cluster.kubectl(["annotate", "ingress", "app", "work-"]);
  await accepted();
  await othersFlow();
});

test("the leader renews its Lease on time and keeps leading while templates hit their execution limits", async () => {
  await eventually("the Lease is renewed", async () => (await lookAtLease(), renewals.length > 3), 60_000);
  const gaps = renewals.slice(1).map((at, i) => at - renewals[i]!);
  process.stdout.write(`${renewals.length} renewals, longest gap ${Math.max(...gaps)} ms\n`);
  assert.ok(Math.max(...gaps) < RENEW_DEADLINE_MS, `gaps of ${gaps.join(", ")} ms`);
  const lost = cluster.lines.filter((line) => line.includes("Leadership ended"));
  assert.equal(lost, []);
});

test.run();
