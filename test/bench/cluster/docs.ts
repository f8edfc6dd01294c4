/** Writes the results of a whole run into the performance page, the sizing guide and the README's chart. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { barChart, type Panel } from "./bar-chart.ts";
import { comparisons, isMet } from "./targets.ts";
import { CHANGING, WORKLOADS } from "./workloads.ts";

const DOCS = join(import.meta.dirname, "../../../docs");
const PROXIES = {
  haptic: "HAPTIC",
  awsLc: "With AWS-LC",
  traefik: "Traefik",
  equal: "HAProxy, equal",
  haproxy: "HAProxy, minimal",
  nginx: "NGINX by hand",
};
const isOwn = (proxy: string): boolean => proxy === "haptic" || proxy === "awsLc";
const CHARTED_ROUTES = ["Regex rewrite with TLS", "Basic auth", "External auth"];

const digits = (value: number): string => Number(value.toPrecision(value < 100 ? 2 : 3)).toLocaleString("en-US");
const time = (ms: number): string => (ms < 1000 ? `${digits(ms)} ms` : `${digits(ms / 1000)} s`);
const mib = (value: number): string => `${Math.round(value).toLocaleString("en-US")} MiB`;
const millicores = (value: number): string => `${Math.ceil(value)}m`;
const micro = (value: number): string => `${digits(value)} µs`;

/** The label, the name of the comparison in targets.ts, and its unit. */
const ROWS = [
  ["New Ingress / Traefik", "new Ingress / Traefik", time],
  ["New TLS Ingress / Traefik", "new TLS Ingress / Traefik", time],
  ["Endpoint change after a new route / Traefik", "endpoint change after a new route / Traefik", time],
  ["Certificate renewal / Traefik", "certificate renewal / Traefik", time],
  ["Cold start / Traefik", "cold start / Traefik", time],
  ["Start of a standby, with / without recorded tests", "start with a record: ready / without", time],
  ["CPU time of that start", "start with a record: CPU time / without", time],
  ["Peak memory of that start", "start with a record: peak, MiB / without", mib],
  ["PSS of leader, agent and HAProxy / Traefik", "memory: total PSS, MiB / Traefik", mib],
  ["New Ingress in the first minute / at rest", "starting: new Ingress / at rest", time],
  ["New Ingress / without the webhook", "new Ingress / no webhook", time],
  ["New TLS Ingress / without the webhook", "new TLS Ingress / no webhook", time],
  ["Per Ingress, 1,000 at once / 100 at once", "Ingress burst: time per Ingress / in a tenth of the burst", time],
  ["Endpoint change / write to watch", "endpoint change / write to watch", time],
  ["Endpoint change in the first seconds / write to watch", "starting: endpoint change / write to watch", time],
  ["Endpoint change while busy / write to watch", "busy: endpoint change / write to watch", time],
  ["Lag in an endpoint burst / write to watch", "endpoint burst: lag / write to watch", time],
  ["New HAProxy pod / HAProxy's own load", "new pod / HAProxy's own load", time],
  ["Failover after SIGTERM / Lease handover", "SIGTERM: change served / Lease handover", time],
  ["Failover after SIGKILL / Lease handover", "SIGKILL: change served / Lease handover", time],
  ["Failover after SIGKILL, with / without a restart", "crash: change served / without a restart", time],
  ["Resting leader, after an edit / after its start", "after an edit: leader container, MiB / after the start", mib],
  ["Peak of the controller container / its limit", "memory: leader container peak, MiB / limit", mib],
  ["Peak of the agent container / its limit", "memory: agent container peak, MiB / limit", mib],
  ["Peak of the HAProxy container / its limit", "memory: HAProxy container peak, MiB / limit", mib],
];

const table = (header: string[], rows: string[][]): string =>
  [header, header.map(() => "---"), ...rows].map((cells) => `| ${cells.join(" | ")} |`).join("\n");
const sizeOf = ({ size }): string => size.toLocaleString("en-US");

const boldUnless = (isGood: boolean, text: string): string => (isGood ? text : `**${text}**`);

function controlPlaneTable(results): string {
  const rows = ROWS.map(([label, name, unit]) => {
    const found = results.map((result) => comparisons(result, results[0]).find((each) => each.name === name));
    const isMeasured = ({ value, baseline }) => Number.isFinite(value) && Number.isFinite(baseline);
    if (!found.every(isMeasured)) console.error(`"${label}" was not measured at every size.`);
    const cell = (each) => boldUnless(isMet(each), `${unit(each.value)} / ${unit(each.baseline)}`);
    return [label, ...found.map((each) => (isMeasured(each) ? cell(each) : "–"))];
  });
  return table(["Measurement / baseline", ...results.map((result) => `${sizeOf(result)} Ingresses`)], rows);
}

function routeTable({ instructions, cpu }): string {
  const rows = instructions.map((row) => {
    const { haptic, traefik } = cpu[row.name] ?? {};
    const ratio = `${(row.value / row.baseline).toFixed(2)} × ${row.against.replace(/^Plain/, "plain")}`;
    return [
      row.name,
      `${digits(row.value / 1000)}k`,
      boldUnless(isMet(row), ratio),
      row.atMost ? `${row.atMost} ×` : "",
      haptic ? boldUnless(!traefik || haptic < traefik, micro(haptic)) : "–",
      traefik ? micro(traefik) : "–",
    ];
  });
  const { equal, haproxy, nginx } = cpu.Plain;
  const [{ value, equalBaseline }] = instructions;
  const byHand =
    `By hand, a plain request takes ${micro(equal)} in an HAProxy with equal behavior, ${micro(haproxy)} in a minimal one and ${micro(nginx)} in NGINX.\n` +
    `The plain route has ${(value / equalBaseline).toFixed(2)} × the instructions of the first.`;
  return `${table(["Route", "Instructions", "Ratio", "Target", "CPU time", "Traefik"], rows)}\n\n${byHand}`;
}

const hasDataPlane = (figures): boolean => "data plane: failed requests" in figures;

function dataPlaneTable(result): string {
  const proxies = Object.keys(PROXIES).filter((proxy) => hasDataPlane(result[proxy]));
  const row = (label, figure, unit, isBetter = (own, other) => own <= other) => {
    const cells = proxies.map((proxy) => {
      const value = result[proxy][figure];
      if (value === undefined) return "–";
      return boldUnless(!isOwn(proxy) || isBetter(value, result.traefik[figure]), unit(value));
    });
    return [label, ...cells];
  };
  const runs = WORKLOADS.flatMap(({ name, rate, modes }) => modes.map((mode) => [`${name}, ${mode}`, rate]));
  return table(
    ["Measurement", ...proxies.map((proxy) => PROXIES[proxy])],
    [
      ...runs.map(([run]) => `${run}: requests/s per core`).map((name) => row(name, name, digits, (a, b) => a >= b)),
      ...runs.map(([run, rate]) => row(`${run}: p99 at ${digits(rate)} requests/s`, `${run}: p99`, time)),
      row("Failed requests", "data plane: failed requests", digits),
      row("PSS of the proxy alone", "data plane: proxy PSS, MiB", mib),
      row("PSS of one proxy pod", "data plane: proxy pod PSS, MiB", mib),
    ],
  );
}

function sizingTable(results): string {
  const containers = { Leader: "leader", Standby: "standby", Agent: "agent", HAProxy: "HAProxy" };
  const cell = (name, { haptic }) =>
    [
      millicores(haptic[`at rest: ${name} container, millicores`]),
      mib(haptic[`at rest: ${name} container, MiB`]),
      `peak ${mib(haptic[`memory: ${name} container peak, MiB`])}`,
    ].join(", ");
  return table(
    ["Container", ...results.map((result) => `${sizeOf(result)} Ingresses`)],
    Object.entries(containers).map(([label, name]) => [label, ...results.map((result) => cell(name, result))]),
  );
}

/** The kind of cluster, the label, the figure and its unit. */
const SCALE_ROWS = [
  ["httproute", "cold start", "cold start", time],
  ["httproute", "leader's CPU under churn", "churn: leader, millicores", millicores],
  ["httproute", "a pod's CPU under churn", "churn: agent and HAProxy, millicores", millicores],
  ["httproute", "sent to each pod under churn", "churn: sent to a pod, kB/s", (value) => `${digits(value)} kB/s`],
  ["listener-sets", "cold start", "cold start", time],
  ["listener-sets", "a new set with its routes", "sets: new set", time],
  ["listener-sets", "endpoint change", "sets: endpoint change", time],
  ["listener-sets", "leader at rest", "sets: leader container, MiB", mib],
  ["listener-sets", "leader's peak in an edit and a failover", "limits: leader container peak, MiB", mib],
  ["listener-sets", "HAProxy at rest", "sets: HAProxy container, MiB", mib],
  ["listener-sets", "HAProxy's peak in a reload", "limits: HAProxy container peak, MiB", mib],
  ["fleet", "leader's CPU time for an endpoint change", "fleet: leader's CPU time for an endpoint change", time],
  ["fleet", "writes while all are replaced one by one", "fleet: writes of a rollout", digits],
];

function scaleTable(results): string | undefined {
  const rows = SCALE_ROWS.map(([kind, label, figure, unit]) => {
    const result = results.findLast((each) => each.kind === kind);
    if (result?.haptic[figure] === undefined) return undefined;
    const shapes = {
      httproute: `${sizeOf(result)} HTTPRoutes`,
      "listener-sets": `${sizeOf(result)} ListenerSets`,
      fleet: `${result.haptic["fleet: pods"]} pods`,
    };
    return [shapes[kind], label, unit(result.haptic[figure])];
  });
  return rows.includes(undefined) ? undefined : table(["Cluster", "Measurement", "Result"], rows);
}

/** `read` returns a proxy's figure, if it has one. */
function panel(title: string, read, unit): Panel {
  const bars = Object.entries(PROXIES).map(([proxy, label]) => ({
    label,
    value: read(proxy),
    isOwn: isOwn(proxy),
  }));
  return { title, bars: bars.filter(({ value }) => value).map((bar) => ({ ...bar, text: unit(bar.value) })) };
}

function chart({ cpu }, dataPlane, results): string {
  const figurePanel =
    (result) =>
    ([title, figure, unit]) =>
      panel(title, (proxy) => result[proxy][figure], unit);
  const traffic = [
    ...WORKLOADS.filter(({ modes }) => modes.includes(CHANGING)).map(({ name }) => [
      name,
      `${name}, ${CHANGING}: requests/s per core`,
      digits,
    ]),
    ["HTTP/1.1, p99 (less is better)", `HTTP/1.1, ${CHANGING}: p99`, time],
  ];
  const changes = [
    ["New TLS Ingress", "new TLS Ingress", time],
    ["Endpoint change", "endpoint change after a new route", time],
    ["Cold start", "cold start", time],
    ["Memory", "memory: total PSS, MiB", mib],
  ];
  const routePanel = (route) => panel(route, (proxy) => cpu[route][proxy], micro);
  return barChart([
    { title: "CPU time per request (less is better)", panels: [routePanel("Plain")] },
    {
      title: "CPU time per request, with route features (less is better)",
      panels: CHARTED_ROUTES.map(routePanel),
    },
    {
      title: `Requests per second per core, with ${sizeOf(dataPlane)} changing routes (more is better)`,
      panels: traffic.map(figurePanel(dataPlane)),
    },
    ...results.map((result) => ({
      title: `${sizeOf(result)} Ingresses with TLS (less is better)`,
      panels: changes.map(figurePanel(result)),
    })),
  ]);
}

function writeTables(page: string, tables: Record<string, string>): void {
  const marked = /(<!-- bench: ([\w-]+) -->\n).*?(<!-- \/bench -->)/gs;
  const text = readFileSync(join(DOCS, page), "utf8").replace(marked, (old, start, name, end) =>
    tables[name] ? `${start}\n${tables[name]}\n\n${end}` : old,
  );
  writeFileSync(join(DOCS, page), text);
}

/** A table without figures keeps its text. */
export function updateDocs(requests, all): void {
  const [small, results] = ["small", "ingress"].map((kind) => all.filter((result) => result.kind === kind));
  const dataPlane = results.findLast(({ haptic }) => hasDataPlane(haptic));
  const largest = results.slice(-2);
  const sized = [...small, ...largest];
  const hasSizing = sized.length === 3 && sized.every(({ haptic }) => "memory: leader container peak, MiB" in haptic);
  const tables = {
    routes: requests.instructions && requests.cpu && routeTable(requests),
    installation: results.length > 0 && controlPlaneTable(results),
    "data-plane": dataPlane && dataPlaneTable(dataPlane),
    scale: scaleTable(all),
    sizing: hasSizing && sizingTable(sized),
  };
  const image = requests.cpu && dataPlane && chart(requests, dataPlane, largest);
  for (const page of ["reference/performance.md", "guides/sizing.md"]) writeTables(page, tables);
  if (image) writeFileSync(join(DOCS, "img/benchmark.svg"), image);
  for (const [name, text] of Object.entries({ ...tables, chart: image })) {
    console.error(text ? `Updated: ${name}` : `Not updated, because figures are missing: ${name}`);
  }
}
