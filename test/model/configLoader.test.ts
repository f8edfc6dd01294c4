import { configLoaderMachine } from "../../machines/controller/configLoader.ts";
import { anyOf, done, exactlyWhen, failed, modelTests } from "./harness.ts";

modelTests({
  machine: configLoaderMachine,
  events: [
    { type: "SOURCE.CHANGED" },
    { type: "SOURCE.GONE" },
    done("assemble", { kind: "assembled", version: "v1", generation: 2 }),
    done("assemble", { kind: "held", generation: 2, message: "library at 1, wanted 2" }),
    done("assemble", { kind: "invalid", generation: 2, message: "spec.maps" }),
    failed("assemble"),
    failed("source"),
    { type: "xstate.after.sourceRestart.configLoader.broken" },
  ],
  invariants: {
    "only an assembled configuration is loaded": exactlyWhen(
      "done assemble kind=assembled",
      "emits CONFIG.LOADED version=v1 generation=2",
    ),
    "every change restarts assembly": exactlyWhen(["on SOURCE.CHANGED", "from following"], "starts assemble"),
    "invalid configurations are reported": exactlyWhen(anyOf("done assemble kind=invalid", "failed assemble"), [
      "emits CONFIG.INVALID",
      "in following.invalid",
    ]),
  },
  scenarios: {
    "an HAProxyTemplateConfig is not loaded until its template library has the revision that it references": [
      "SOURCE.CHANGED",
      [done("assemble", { kind: "held", generation: 2 }), "following.holding", "emits CONFIG.HELD generation=2"],
      "SOURCE.CHANGED",
      [done("assemble", { kind: "assembled" }), "following.current", "emits CONFIG.LOADED"],
    ],
    "deleting the HAProxyTemplateConfig while it is being loaded cancels the load and reports it as missing": [
      "SOURCE.CHANGED",
      ["SOURCE.GONE", "following.missing", "stops assemble", "emits CONFIG.MISSING"],
    ],
    "a crashed watch of the HAProxyTemplateConfig restarts after five seconds": [
      [failed("source"), "broken"],
      [5_000, "following.waiting", "starts source"],
    ],
  },
});
