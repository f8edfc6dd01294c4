/** Writes the results of a whole run into the performance page and the README's chart. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { barChart, type Panel } from "./bar-chart.ts";
import { comparisons, isMet } from "./targets.ts";
import { WORKLOADS } from "./workloads.ts";

const DOCS = join(import.meta.dirname, "../../../docs");
const PROXIES = { haptic: "HAPTIC", traefik: "Traefik", haproxy: "HAProxy by hand", nginx: "NGINX by hand" };

const digits = (value: number): string => Number(value.toPrecision(value < 100 ? 2 : 3)).toLocaleString("en-US");
const time = (ms: number): string => (ms < 1000 ? `${digits(ms)} ms` : `${digits(ms / 1000)} s`);
const mib = (value: number): string => `${Math.round(value).toLocaleString("en-US")} MiB`;
const micro = (value: number): string => `${digits(value)} µs`;

/** The label, the name of the comparison in targets.ts, and its unit. */
const ROWS = [
  ["Cold start / Traefik", "cold start / Traefik", time],
  ["New HAProxy pod / HAProxy's own load", "new pod / HAProxy's own load", time],
  ["Failover after SIGTERM / Lease handover", "SIGTERM: change served / Lease handover", time],
  ["Failover after SIGKILL / Lease handover", "SIGKILL: change served / Lease handover", time],
  ["Endpoint change / write to watch", "endpoint change / write to watch", time],
  ["Endpoint change in the first seconds / write to watch", "starting: endpoint change / write to watch", time],
  ["Endpoint change while busy / write to watch", "busy: endpoint change / write to watch", time],
  ["Endpoint change after a new route / Traefik", "endpoint change after a new route / Traefik", time],
  ["New Ingress / Traefik", "new Ingress / Traefik", time],
  ["New Ingress / without the webhook", "new Ingress / no webhook", time],
  ["New TLS Ingress / without the webhook", "new TLS Ingress / no webhook", time],
  ["Certificate renewal / Traefik", "certificate renewal / Traefik", time],
  ["Per Ingress, 1,000 at once / 100 at once", "Ingress burst: time per Ingress / in a tenth of the burst", time],
  ["Lag in an endpoint burst / write to watch", "endpoint burst: lag / write to watch", time],
  ["Leader RSS", "memory: leader RSS, MiB", mib],
  ["Standby RSS", "memory: standby RSS, MiB", mib],
  ["PSS of leader, agent and HAProxy / Traefik", "memory: total PSS, MiB / Traefik", mib],
  ["Peak of the controller container / its limit", "memory: leader container peak, MiB / limit", mib],
  ["Peak of the agent container / its limit", "memory: agent container peak, MiB / limit", mib],
  ["Peak of the HAProxy container / its limit", "memory: HAProxy container peak, MiB / limit", mib],
  ["CPU per plain request / hand-written HAProxy", "request: plain, µs / hand-written", micro],
  ["CPU per guarded request / hand-written HAProxy", "request: guarded, µs / hand-written", micro],
];

const table = (header: string[], rows: string[][]): string =>
  [header, header.map(() => "---"), ...rows].map((cells) => `| ${cells.join(" | ")} |`).join("\n");
const sizeOf = ({ size }): string => size.toLocaleString("en-US");

function controlPlaneTable(results): string {
  const rows = ROWS.map(([label, name, unit]) => {
    const found = results.map((result) => comparisons(result, results[0]).find((each) => each.name === name));
    const cells = found.map((comparison) => {
      const text = [comparison.value, comparison.baseline ?? []].flat().map(unit).join(" / ");
      return isMet(comparison) ? text : `**${text}**`;
    });
    const targets = found.map(({ atMost, within, baseline }) => {
      if (within !== undefined) return `+ ${unit(within)}`;
      return atMost === undefined ? "" : baseline === undefined ? unit(atMost) : `${atMost} ×`;
    });
    return [label, ...cells, [...new Set(targets)].join("; ")];
  });
  return table(["Measurement / baseline", ...results.map((result) => `${sizeOf(result)} Ingresses`), "Target"], rows);
}

function dataPlaneTable(result): string {
  const row = (label, figure, unit) => [
    label,
    ...Object.keys(PROXIES).map((proxy) => (figure in result[proxy] ? unit(result[proxy][figure]) : "–")),
  ];
  return table(
    ["Measurement", ...Object.values(PROXIES)],
    [
      ...WORKLOADS.map(({ name }) => row(`${name}: requests/s per core`, `${name}: requests/s per core`, digits)),
      ...WORKLOADS.map(({ name, rate }) => row(`${name}: p99 at ${digits(rate)} requests/s`, `${name}: p99`, time)),
      row("Failed requests", "data plane: failed requests", digits),
      row("PSS of one proxy pod", "data plane: proxy pod PSS, MiB", mib),
    ],
  );
}

function panel(title: string, result, figure: string, unit): Panel {
  const bars = Object.entries(PROXIES).filter(([proxy]) => figure in result[proxy]);
  return {
    title,
    bars: bars.map(([proxy, label]) => {
      const value = result[proxy][figure];
      return { label, value, text: unit(value), isOwn: proxy === "haptic" };
    }),
  };
}

function chart(results): string {
  const [small] = results;
  const changes = [
    ["New route", "new Ingress", time],
    ["Endpoint change", "endpoint change after a new route", time],
    ["Cold start", "cold start", time],
    ["Memory", "memory: total PSS, MiB", mib],
  ];
  return barChart([
    {
      title: `Requests per second per core, with ${sizeOf(small)} changing routes (more is better)`,
      panels: WORKLOADS.map(({ name }) => panel(name, small, `${name}: requests/s per core`, digits)),
    },
    {
      title: "99th percentile of latency at a fixed rate (less is better)",
      panels: WORKLOADS.map(({ name }) => panel(name, small, `${name}: p99`, time)),
    },
    ...results.map((result) => ({
      title: `${sizeOf(result)} Ingresses with TLS (less is better)`,
      panels: changes.map(([title, figure, unit]) => panel(title, result, figure, unit)),
    })),
  ]);
}

export function updateDocs(all): void {
  const results = all.filter(({ kind }) => kind === "ingress");
  const path = join(DOCS, "reference/performance.md");
  const tables = { installation: controlPlaneTable(results), "data-plane": dataPlaneTable(results[0]) };
  const marked = /(<!-- bench: ([\w-]+) -->\n).*?(<!-- \/bench -->)/gs;
  const page = readFileSync(path, "utf8").replace(
    marked,
    (_, start, name, end) => `${start}\n${tables[name]}\n\n${end}`,
  );
  writeFileSync(path, page);
  writeFileSync(join(DOCS, "img/benchmark.svg"), chart(results));
}
