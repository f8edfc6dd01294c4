// runner: tier full
// runner: needs helm, varnish
// runner: alone
// runner: limit 400 s
/**
 * A real Prometheus evaluates the canary guide's queries, and the chart's dashboard, alerts and recording rules.
 *
 * Good and broken versions run side by side, behind two HAProxy processes. The test applies the limits as Flagger and
 * Argo Rollouts would; neither runs.
 */
import assert from "node:assert/strict";
import { runInNewContext } from "node:vm";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { renderChart } from "../../cluster/chart/render.ts";
import { missingPrograms } from "../../parts/index.ts";
import { providePrometheus } from "../../parts/promtool.ts";
import { until } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { nginx } from "../annotations/fixtures.ts";
import { cached, cacheSuite } from "../cache/fleet.ts";
import { caBundle, resource, rule } from "../gateway/objects.ts";
import { ingress, startBackend, workload } from "../harness/index.ts";
import { httpRoute, site } from "../routes/site.ts";
import { startPrometheus } from "./prometheus.ts";
import { APIS, canary, documentsOf, NAMESPACES, ofKind, releases, sendTraffic, VERSIONS } from "./releases.ts";
import { startSidecar } from "./sidecar.ts";

const PORT = 15_594;
const PROMETHEUS = "127.0.0.1:15595";
const REQUESTS = "haptic_route_requests_total";
const program = await providePrometheus();
const missing = program ? missingPrograms("helm") : "needs prometheus on PATH, or apt-get";

/** The metrics that each version must fail. */
const FAULTS = { errors: "errors", hangs: "errors", cuts: "errors", slow: "latency" };

const authority = await createAuthority("ca", new Date());
const { certificate: cert, key } = await authority.issue(["backend.test", "alias.test"], "server");
const fail = (_, response) => void (response.statusCode = 500);
const shadow = await startBackend("shadow", { handle: fail });
const deadline = { retry: { attempts: 1 }, timeouts: { request: "30s" } };
const paged = { "custom-errors": "403,500", "default-backend": "pages" };
const hops = [
  [await startBackend("auth"), await startBackend("pages"), shadow].flatMap((pod) => workload(pod)),
  workload(await startBackend("secure", { handle: fail, tls: { cert, key } })),
  caBundle("ca", authority.certificate),
  resource("BackendTLSPolicy", "secure", {
    targetRefs: [{ group: "", kind: "Service", name: "secure" }],
    validation: {
      hostname: "backend.test",
      caCertificateRefs: [{ group: "", kind: "ConfigMap", name: "ca" }],
      subjectAltNames: [{ type: "Hostname", hostname: "alias.test" }],
    },
  }),
  site("auth", { "auth-url": "http://auth.default.svc/" }),
  site("paged", paged),
  site("denied", { ...paged, "allowlist-source-range": "10.0.0.0/8" }),
  site("mirrored", { "mirror-target": "http://shadow.default.svc.cluster.local$request_uri" }),
  cached("cached"),
  ingress("limited", { "limited.test/": "web" }, {}, nginx({ "proxy-body-size": "1m" })),
  httpRoute("deadline", "deadline.test", [rule("/", "web", deadline)]),
  httpRoute("verified", "verified.test", [rule("/", "secure", deadline)]),
];
const chunked = { method: "POST", body: "b", headers: { "transfer-encoding": "chunked" } };
const WEB = /^default_web_80\w*$/;
/** By route: the status class that clients get, the Service, and the one backend with 5xx responses. */
const HOPS = {
  auth: { code: "5xx", failing: WEB },
  paged: { code: "5xx", failing: WEB },
  denied: { code: "4xx" },
  mirrored: { code: "2xx", failing: /^default_shadow_80\w*$/, path: "/" },
  cached: { code: "5xx", failing: WEB },
  limited: { code: "5xx", failing: WEB, options: chunked },
  deadline: { code: "5xx", failing: WEB, options: { api: "HTTPRoute" } },
  verified: { code: "5xx", failing: /^gateway-relay-\w+$/, service: "secure", options: { api: "HTTPRoute" } },
};

async function readChart() {
  const page = new URL("../../../docs/guides/migrate-from-ingress-nginx.md", import.meta.url);
  const { haproxy, monitoring } = documentsOf(page).find((values) => values.monitoring);
  const on = { enabled: true };
  const { all, get } = await renderChart({
    haproxy,
    monitoring: { ...monitoring, prometheusRule: on, grafanaDashboard: on },
  });
  const { panels } = JSON.parse(get("ConfigMap", "haptic-dashboard").data["edge-haptic.json"]);
  return { panels, groups: all("PrometheusRule").flatMap(({ spec }) => spec.groups) };
}
const { panels, groups } = missing ? {} : await readChart();

/** Fails for a variable that the tool would not know. */
const fill = (query: string, variables: object) =>
  query.replace(/{{ *(\S+?) *}}/g, (_, name) => variables[name] ?? assert.fail(`failed to resolve ${name}`));
const templateOf = (name: string) => ofKind("MetricTemplate").find(({ metadata }) => metadata.name === name).spec.query;

/** The metrics that Flagger would fail. */
async function judgeAsFlagger({ query }, { spec }, namespace: string): Promise<string> {
  const faults = [];
  for (const { name, templateRef, interval, thresholdRange } of spec.analysis.metrics) {
    const variables = { namespace, interval, service: spec.targetRef.name };
    const [value = NaN] = await query(fill(templateOf(templateRef.name), variables));
    if (Number.isNaN(value)) return "no values";
    if (value > thresholdRange.max) faults.push(name);
  }
  return faults.join();
}

/** Argo's conditions happen to be valid JavaScript, in which an index beyond the result is no error. */
function judgeMeasurement({ successCondition, failureCondition }, values: number[]): string {
  const result = new Proxy(values, { get: (_, index) => values[index] ?? assert.fail("index out of range") });
  const holds = (condition) => runInNewContext(condition, { result, len: ({ length }) => length });
  if (holds(failureCondition)) return "failed";
  return holds(successCondition) ? "successful" : "inconclusive";
}

/** The metrics that Argo Rollouts would fail. */
async function judgeAsArgo({ query }, { spec }, namespace: string): Promise<string> {
  const { templates, args } = spec.strategy.canary.steps.find((step) => step.analysis).analysis;
  const template = ofKind("AnalysisTemplate").find(({ metadata }) => metadata.name === templates[0].templateName).spec;
  const valueOf = ({ value, valueFrom }) => value ?? { "metadata.namespace": namespace }[valueFrom.fieldRef.fieldPath];
  const variables = Object.fromEntries(
    template.args.map(({ name }) => [`args.${name}`, valueOf(args.find((each) => each.name === name))]),
  );
  const faults = [];
  for (const metric of template.metrics) {
    const phase = judgeMeasurement(metric, await query(fill(metric.provider.prometheus.query, variables)));
    if (phase === "inconclusive") return "no values";
    if (phase === "failed") faults.push(metric.name);
  }
  return faults.join();
}

const extraContext = { telemetry: { enabled: true, port: PORT }, timeouts: { server: "4s" } };
const options = { shards: 1, libraries: ["nginx-ingress"], extraContext };

cacheSuite("Prometheus", [...releases, ...hops], options, (base) => {
  const test = needing(base, missing);
  let sidecar, prometheus;
  base.after(() => Promise.all([sidecar?.close(), prometheus?.close()]));

  /** Waits until every target has been scraped after now. */
  const scraped = () => prometheus.reaches(`count(timestamp(up) > ${Date.now() / 1000} and up == 1)`, 3);

  test("Prometheus scrapes the traffic of all releases", async (fleet) => {
    const addresses = [`127.0.0.1:${PORT}`, ...fleet.proxies.map(({ address }) => `${address}:8404`)];
    sidecar = await startSidecar(PORT);
    prometheus = startPrometheus(program, PROMETHEUS, {
      interval: "1s",
      targets: addresses.map((address, i) => ({
        targets: [address],
        labels: { namespace: "edge", pod: `haptic-haproxy-${i % 2}` },
      })),
      groups: groups.map((group) => ({ ...group, interval: "1s" })),
    });
    await scraped();
    const copies = () => canary.requests.filter(({ headers }) => headers.host.startsWith("mirror")).length;
    let total = 0;
    let mirrored = copies();
    // The rules run no more often than the scrapes here, so they may miss the start of a series.
    for (const count of [12, 16]) {
      await sendTraffic(fleet, count);
      total += count;
      mirrored += 2 * count;
      await prometheus.reaches(`sum(${REQUESTS})`, total * NAMESPACES.length);
      await prometheus.reaches("sum(nginx_ingress_controller_requests)", total * VERSIONS.length);
      await prometheus.reaches(
        "sum(nginx_ingress_controller_response_duration_seconds_count)",
        total * VERSIONS.length,
      );
    }
    await until("the copies have arrived", () => copies() === mirrored);
    await scraped();
  });

  for (const [kind, judge] of Object.entries({ Canary: judgeAsFlagger, Rollout: judgeAsArgo })) {
    for (const [index, api] of APIS.entries()) {
      test(`the guide's ${kind} for an ${api} fails exactly the broken versions`, async ({ version: haproxy }) => {
        const actual = {};
        const expected = { ...FAULTS, unused: "no values" };
        for (const version of [...VERSIONS, "unused"]) {
          const faults = await judge(prometheus, ofKind(kind)[index], `${api}-${version}`);
          if (faults !== "") actual[version] = faults;
        }
        // Older versions may wait for the server timeout.
        if (haproxy !== "3.4") actual.hangs = actual.hangs?.replace(",latency", "");
        assert.deepEqual(actual, expected);
      });
    }
  }

  test("Argo Rollouts finds an empty result and NaN inconclusive", () => {
    for (const metric of ofKind("AnalysisTemplate")[0].spec.metrics) {
      for (const values of [[], [NaN]]) assert.equal(judgeMeasurement(metric, values), "inconclusive");
    }
  });

  test("mirrored requests have no route metrics, and the guide's template for them counts their errors", async () => {
    assert.equal(await judgeAsFlagger(prometheus, ofKind("Canary")[1], "mirror-good"), "no values");
    const percentage = async (namespace) =>
      (
        await prometheus.query(
          fill(templateOf("mirror-error-percentage"), { namespace, service: "shop", interval: "2m" }),
        )
      )[0];
    assert.equal(await percentage("mirror-good"), 0);
    assert.equal(Math.round((await percentage("mirror-errors")) / 10), 5);
  });

  test("the recording rules answer the queries of Flagger's nginx provider", async ({ version: haproxy }) => {
    const rate = (name, version, more = "") =>
      `sum(rate(nginx_ingress_controller_${name}{namespace="ingress-${version}", ingress="shop", canary!=""${more}}[2m]))`;
    const value = async (expression) => (await prometheus.query(expression))[0];
    const success = (version) =>
      value(`${rate("requests", version, ', status!~"5.*"')} / ${rate("requests", version)}`);
    const seconds = (version) =>
      value(`${rate("response_duration_seconds_sum", version)} / ${rate("response_duration_seconds_count", version)}`);
    assert.equal(await success("good"), 1);
    assert.ok((await success("errors")) < 0.7);
    const durations = { good: await seconds("good"), events: await seconds("events"), slow: await seconds("slow") };
    assert.ok(durations.good < 0.5 && durations.events < 0.5 && durations.slow > 0.5, JSON.stringify(durations));
    assert.ok(
      (await value(
        `histogram_quantile(0.99, ${rate("request_duration_seconds_bucket", "slow").replace("sum", "sum by (le)")})`,
      )) > 1,
    );

    const requests = (version) => `nginx_ingress_controller_requests{exported_namespace="ingress-${version}"}`;
    const labels = async (label, expression) =>
      Object.keys(await prometheus.queryBy(label, `sum by (${label}) (${expression})`)).sort();
    assert.deepEqual(await labels("status", requests("errors")), ["200", "500"]);
    if (haproxy === "3.4") assert.deepEqual(await labels("status", requests("hangs")), ["200", "499"]);
    assert.deepEqual(await labels("service", 'nginx_ingress_controller_requests{canary=""}'), ["shop"]);
  });

  for (const [name, { code, failing, service = "web", path = "/?status=500", options }] of Object.entries(HOPS)) {
    test(`N requests count as N on the dashboard and in the route metrics (${name})`, async ({ get }) => {
      const N = 6;
      /** A panel's query on the counters themselves, because a rate is an estimate. */
      const countsOf = (title, label) => {
        const [{ expr }] = panels.find((panel) => panel.title.startsWith(title)).targets;
        return prometheus.queryBy(
          label,
          expr.replace("rate(", "(").replace("[$__rate_interval]", "").replace("topk(10", "topk(99"),
        );
      };
      const read = () => Promise.all([countsOf("Responses", "code"), countsOf("Backends with the most 5xx", "proxy")]);
      const before = await read();
      const copies = shadow.requests.length;
      for (let i = 0; i < N; i++) assert.equal(String((await get(name + path, options)).status)[0], code[0]);
      if (name === "mirrored") await until("the copies have arrived", () => shadow.requests.length === copies + N);
      await prometheus.reaches(
        `sum(${REQUESTS}{route_name="${name}", backend_service="${service}", code="${code}"})`,
        N,
      );
      await scraped();
      const [responses, backends] = (await read()).map((counts, i) =>
        Object.entries(counts)
          .map(([label, count]) => [label, count - (before[i][label] ?? 0)])
          .filter(([, count]) => count !== 0),
      );
      assert.deepEqual(responses, [[code, N]]);
      assert.deepEqual(
        backends.map(([proxy, count]) => [failing?.test(proxy) || proxy, count]),
        failing ? [[true, N]] : [],
      );
    });
  }

  test("the route metrics count no internal request", async () => {
    assert.deepEqual(await prometheus.query(`sum(${REQUESTS})`), [
      28 * NAMESPACES.length + 6 * Object.keys(HOPS).length,
    ]);
  });

  test("the panel of responses leaves out exactly the internal frontends", ({ rendered }) => {
    const excluded = new RegExp(`^(${/proxy!~"(.*?)"/.exec(panels[0].targets[0].expr)[1]})$`);
    const frontends = [...rendered.cfg.matchAll(/^frontend (\S+) from (?!haptic-tcp)(\S+)/gm)];
    assert.ok(frontends.length > 10);
    for (const [, name, defaults] of frontends) assert.equal(excluded.test(name), defaults !== "haptic-frontend", name);
  });

  test("every panel and rule evaluates, and the panels of HAProxy and the sidecar have values", async () => {
    for (const { expr } of panels.flatMap(({ targets }) => targets)) {
      const evaluate = (query) => prometheus.query(query.replaceAll("$__rate_interval", "10m"));
      await evaluate(expr);
      // No agent runs here, so a ratio with one of its metrics has only its other side.
      const scraped = expr
        .split(" / ")
        .filter((side) => !side.includes("haptic_agent_"))
        .join(" / ");
      if (/\b(haproxy_|haptic_route_|haptic_telemetry_)/.test(scraped)) {
        const values = await evaluate(scraped);
        assert.ok(values.length > 0 && values.every(Number.isFinite), expr);
      }
    }
    const rules = (await prometheus.read("rules")).groups.flatMap((group) => group.rules);
    assert.equal(rules.length, groups.flatMap((group) => group.rules).length);
    for (const { name, health, lastError } of rules) assert.equal(health, "ok", `${name}: ${lastError}`);
  });
});
