import { retainedConfigMachine, retainedConfigReads } from "../../machines/controller/leader/retainedConfig.ts";
import { done, exactlyWhen, failed, modelTests, whenever } from "./harness.ts";

modelTests({
  machine: retainedConfigMachine,
  input: { isNeeded: () => true },
  variants: { needed: {}, unneeded: { input: { isNeeded: () => false } } },
  events: [
    ...retainedConfigReads.map((type) => ({ type })),
    done("restore", 0),
    done("restore", 1),
    failed("restore"),
    { type: "xstate.after.poll.retainedConfig.waiting" },
  ],
  invariants: {
    "it touches pods only while no valid render exists": whenever("starts restore", ({ after }) =>
      after.context.isNeeded(),
    ),
    "every sign of trouble starts the polling": whenever(["on", "from idle"], "in waiting"),
    "a failed attempt is repeated": whenever("failed restore", "in waiting"),
    "a valid render ends the polling, and says so": exactlyWhen(
      ["after poll", ({ after }) => !after.context.isNeeded()],
      ["in idle", "emits RETAINED.CHANGED state=inactive"],
    ),
    "every failure is reported": exactlyWhen("failed restore", "emits RETAINED.CHANGED state=unavailable"),
  },
  scenarios: {
    "restoring the saved configuration to pods is tried every 2 s, and reported once a pod has received it": [
      [2_000, "restoring", "starts restore"],
      [done("restore", 0), "waiting"],
      [2_000, "restoring", "starts restore"],
      [done("restore", 1), "waiting", "emits RETAINED.CHANGED state=active"],
    ],
  },
});
