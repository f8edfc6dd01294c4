/** Adds HTTP/3 load, from an aioquic client that runs in its own process and honors GOAWAY. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import type { BulkReport } from "../harness/bulk.ts";
import type { MoreLoad } from "../harness/load.ts";

export interface H3Plan {
  readonly name: string;
  /** The interpreter that has aioquic. */
  readonly python: string;
  readonly address: string;
  readonly port: number;
  readonly host: string;
  readonly path: string;
  /** The CA that verifies the server's certificate. */
  readonly ca: string;
  readonly methods: readonly ("GET" | "POST")[];
  /** Concurrent requests per method, each on its own connection. */
  readonly workers: number;
  readonly pauseMs: number;
}

export interface H3Report extends BulkReport {
  readonly goaways: number;
  readonly connections: number;
}

/** Sends requests until it is stopped. `onEnd` receives the report, including the GOAWAY and connection counts. */
export function startH3(plan: H3Plan, onEnd: (report: H3Report) => void = () => undefined): MoreLoad {
  const child = spawn(plan.python, [join(import.meta.dirname, "h3_client.py")], { stdio: ["pipe", "pipe", "inherit"] });
  let said = "";
  child.stdout.setEncoding("utf8").on("data", (text: string) => (said += text));
  child.stdin.on("error", () => undefined);
  const gone = once(child, "close");
  child.stdin.write(`${JSON.stringify(plan)}\n`);
  return {
    async stop() {
      child.stdin.end();
      await gone;
      if (said === "") throw new Error("the HTTP/3 client told nothing");
      const report = { ...(JSON.parse(said) as Omit<H3Report, "name">), name: plan.name };
      onEnd(report);
      return report;
    },
  };
}
