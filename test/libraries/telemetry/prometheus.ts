/** A real Prometheus with static targets. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../../support/poll.ts";

export function startPrometheus(program: string, address: string, { targets, interval, groups = [] }) {
  const folder = mkdtempSync(join(tmpdir(), "haptic-prometheus-"));
  const job = { job_name: "haptic", scrape_interval: interval, static_configs: targets };
  writeFileSync(join(folder, "rules.yml"), JSON.stringify({ groups }));
  writeFileSync(join(folder, "prometheus.yml"), JSON.stringify({ scrape_configs: [job], rule_files: ["rules.yml"] }));
  const args = ["--config.file=prometheus.yml", "--storage.tsdb.path=data", `--web.listen-address=${address}`];
  const child = spawn(program, args, { cwd: folder, stdio: "ignore" });
  const exit = once(child, "exit");
  process.on("exit", () => child.kill());

  async function read(path: string) {
    const { data, error } = await (await fetch(`http://${address}/api/v1/${path}`)).json();
    if (error !== undefined) throw new Error(`${decodeURIComponent(path)}: ${error}`);
    return data;
  }
  const samples = async (expression: string) => (await read(`query?query=${encodeURIComponent(expression)}`)).result;
  const query = async (expression: string) => (await samples(expression)).map(({ value }) => Number(value[1]));
  return {
    read,
    query,
    /** The values other than 0, by one label. */
    async queryBy(label: string, expression: string) {
      const entries = (await samples(expression)).map(({ metric, value }) => [metric[label], Number(value[1])]);
      return Object.fromEntries(entries.filter(([, value]) => value !== 0));
    },
    reaches: (expression: string, count: number) =>
      until(`${expression} is ${count}`, async () => (await query(expression).catch(() => []))[0] === count, 60_000),
    close: async () => {
      child.kill();
      await exit;
      rmSync(folder, { recursive: true });
    },
  };
}
