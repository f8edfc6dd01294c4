/** The test's side of the clients' process. */
import { fork } from "node:child_process";
import { join } from "node:path";
import type { BulkReport } from "./bulk.ts";
import type { ClientsNews, ClientsPlan } from "./clients-process.ts";
import { disfavour, favour } from "./isolation.ts";

export interface Clients {
  /** From when the times of failures count, as `Date.now()`. */
  readonly began: number;
  /** The bulk has ended (at once without one). */
  readonly bulkDone: Promise<unknown>;
  /** What the lanes have got so far. */
  answers(): number;
  /** Waits for the bulk, then ends the lanes. */
  end(): Promise<readonly BulkReport[]>;
}

/** Resolves when the clients are at work; with `giveWay` they get only the time that the cluster leaves. */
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
  // An early end is thrown where it is awaited.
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
