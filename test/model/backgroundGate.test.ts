import { backgroundGateMachine } from "../../machines/controller/leader/backgroundGate.ts";
import { exactlyWhen, failed, modelTests } from "./harness.ts";

const triggered = { type: "RECONCILE.TRIGGERED" };
const deployed = { type: "DEPLOYMENT.COMPLETED" };

modelTests({
  machine: backgroundGateMachine,
  events: [
    triggered,
    deployed,
    failed("hold"),
    { type: "xstate.after.maxClosed.backgroundGate.closed" },
    { type: "xstate.after.minOpen.backgroundGate.keptOpen" },
  ],
  invariants: {
    "background work is held only when the open gate closes": exactlyWhen("starts hold", ["from open", "in closed"]),
  },
  scenarios: {
    "the controller pauses its background tasks when a resource changes, until the change is deployed": [
      [triggered, "closed", "starts hold"],
      [deployed, "keptOpen"],
    ],
    "under constant resource changes, background tasks pause for 50 ms and then run for at least 50 ms": [
      [triggered, "closed", "starts hold"],
      [49, "closed"],
      [triggered, "closed"],
      [1, "keptOpen"],
      [49, "keptOpen"],
      [triggered, "keptOpen"],
      [1, "open"],
    ],
  },
});
