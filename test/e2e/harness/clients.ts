/**
 * Starts and controls the process that runs the load clients. A "lane" is a stream of requests of one kind from the
 * tests' own HTTP client, and "bulk" is fixed-rate load from h2load or wrk.
 */
import { fork } from "node:child_process";
import { join } from "node:path";
import type { BulkReport } from "./bulk.ts";
import type { ClientsNews, ClientsPlan } from "./clients-process.ts";
import { disfavour, favour } from "./isolation.ts";

export interface Clients {
  /** When the load started, as `Date.now()`. The times of failures are relative to it. */
  readonly began: number;
  /** Resolves when the bulk load has finished, or at once if there is none. */
  readonly bulkDone: Promise<unknown>;
  /** The number of responses that the lanes have received so far. */
  answers(): number;
  /** Waits for the bulk load to finish, then stops the lanes. */
  end(): Promise<readonly BulkReport[]>;
}

/** Resolves when the clients are sending. With `giveWay`, they run at a lower CPU priority than the cluster. */
export async function startClients(plan: ClientsPlan, giveWay: boolean): Promise<Clients> {
  const child = fork(join(import.meta.dirname, "clients-process.ts"), {
    execArgv: [],
    stdio: "inherit",
    detached: true,
    serialization: "advanced",
  });
  if (child.pid !== undefined) (giveWay ? disfavour : favour)(child.pid);
  child.on("message", ([name, value]: [keyof ClientsNews, unknown]) => child.emit(name, value));
  const heard = <Name extends keyof ClientsNews>(name: Name): Promise<ClientsNews[Name]> =>
    new Promise((done, failed) => {
      child.once(name, done).once("exit", () => failed(new Error("the clients' process ended early")));
    });
  let answers = 0;
  child.on("answers", (count: number) => (answers = count));
  const bulkDone = heard("bulkDone");
  const reports = Promise.all([heard("lanesDone"), bulkDone]);
  // Avoid an unhandled rejection. If the process exits early, `end` throws the error.
  reports.catch(() => undefined);
  child.send(plan);
  return {
    began: await heard("began"),
    bulkDone,
    answers: () => answers,
    async end() {
      if (child.connected) child.send("end");
      return (await reports.finally(() => child.kill("SIGKILL"))).flat();
    },
  };
}
