/** The clients' own process. Its first message says what they ask; at the second they end, as soon as the bulk has. */
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { type LanePlan, startLane } from "../../../src/devcluster/smoke/load/index.ts";
import { type BulkPlan, type BulkReport, runBulk } from "./bulk.ts";

export interface ClientsPlan {
  readonly lanes: readonly LanePlan[];
  readonly bulks: readonly BulkPlan[];
}

/** What the process tells, as `[name, value]`. */
export interface ClientsNews {
  /** When the lanes began, as `Date.now()`; told when each has a request behind it. */
  readonly began: number;
  /** The lanes' answers so far; again and again from their start on. */
  readonly answers: number;
  readonly bulkDone: readonly BulkReport[];
  readonly lanesDone: readonly BulkReport[];
}

const COUNT_EVERY_MS = 50;

function tell<Name extends keyof ClientsNews>(name: Name, value: ClientsNews[Name]): void {
  process.send!([name, value]);
}

process.on("disconnect", () => process.exit());
const [plan] = (await once(process, "message")) as [ClientsPlan];
const toldToEnd = once(process, "message");
const began = Date.now();
let answers = 0;
const lanes = plan.lanes.map((lane) => startLane({ ...lane, onResponse: () => (answers += 1) }));
setInterval(() => tell("answers", answers), COUNT_EVERY_MS);
while (lanes.some((lane) => lane.report().requests === 0)) await sleep(COUNT_EVERY_MS);
tell("began", began);
tell("bulkDone", await runBulk(plan.bulks));
await toldToEnd;
tell("lanesDone", await Promise.all(lanes.map((lane) => lane.stop())));
