import { supervisorMachine } from "../../machines/controller/supervisor.ts";
import { exactlyWhen, failed, modelTests } from "./harness.ts";

modelTests({
  machine: supervisorMachine,
  input: { input: () => ({ name: "a" }) },
  events: [failed("component"), { type: "xstate.after.restart.supervisor.failed" }],
  invariants: {
    "every crash is reported": exactlyWhen("failed component", "does reportFailure message=defect"),
  },
  scenarios: {
    "a crashed controller component is restarted after one second with the same arguments": [
      [failed("component"), "failed", "does reportFailure"],
      [999, "failed"],
      [1, "running", "starts component name=a"],
    ],
  },
});
