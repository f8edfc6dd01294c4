/** Evaluates the chart's alerts on real metrics with promtool. */
import { execFile } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { parse } from "yaml";
import { providePromtool } from "../../../parts/promtool.ts";
import { ROOT } from "../../harness/configuration.ts";

export const promtool = await providePromtool();

const source = readFileSync(join(ROOT, "charts/haptic/charts/assets/alerts.yaml"), "utf8");
const rules = parse(source.replaceAll("RELEASE", 'pod="leader"'));

/** Rejects unless exactly `firing` of the alerts that match `pattern` fire, if these metrics last for `minutes`. */
export async function checkAlerts(
  folder: string,
  metrics: string,
  pattern: string,
  firing: string[],
  minutes = 10,
): Promise<void> {
  const series = [...metrics.matchAll(/^(haptic_\w+)(?:\{(.*)\})? (\d+)$/gm)]
    .filter(([, name, labels = ""]) => source.includes(name!) && !labels.includes("pod="))
    .map(([, name, labels = "", value]) => ({ series: `${name}{pod="leader",${labels}}`, values: `${value}+0x10` }));
  const query = {
    expr: `group by (alertname) (ALERTS{alertstate="firing",alertname=~"${pattern}"})`,
    eval_time: `${minutes}m`,
    exp_samples: firing.map((name) => ({ labels: `{alertname="${name}"}`, value: 1 })),
  };
  const tests = [{ interval: "1m", input_series: series, promql_expr_test: [query] }];
  writeFileSync(join(folder, "rules.json"), JSON.stringify({ groups: [{ name: "haptic", rules }] }));
  writeFileSync(join(folder, "tests.json"), JSON.stringify({ rule_files: ["rules.json"], tests }));
  await promisify(execFile)(promtool!, ["test", "rules", "tests.json"], { cwd: folder });
}
