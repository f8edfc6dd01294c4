/** A running plan store that a test drives with events. */
import { createActor } from "xstate";
import { planStoreMachine, type PlanStorePorts } from "../../../../machines/controller/leader/planStore.ts";

export const podRef = (name: string, id = name) => ({ id, namespace: "n", name, address: `${name}:5555`, version: "" });

/** Every pod is ready. */
export function startPlanStore(pods: readonly string[] = [], ports: Partial<PlanStorePorts> = {}) {
  const clock = { now: 0 };
  let seq = 0;
  const actor = createActor(planStoreMachine, {
    input: {
      pods: pods.map((name) => podRef(name)),
      describeRender: () => ({ inputs: { seq }, mayCrashHAProxy: false }),
      attemptedInputs: () => undefined,
      isCached: () => true,
      listPods: () => pods.map((name) => ({ name: `n/${name}`, isReady: true })),
      now: () => clock.now,
      wallClock: () => clock.now,
      ...ports,
    },
  }).start();
  const send = (type: string, fields = {}) => actor.send({ type, ...fields });
  const render = (planId: string) => send("PLAN.RENDERED", { planId, seq: ++seq, iteration: 1, reasons: [] });
  const check = (planId: string, passed = true) =>
    send("CHECK.COMPLETED", { planId, passed, message: passed ? "" : "[ALERT] no" });
  return {
    clock,
    send,
    render,
    check,
    state: () => actor.getSnapshot().context,
    /** Renders a plan and lets it pass its check. */
    accept(planId: string) {
      render(planId);
      check(planId);
    },
  };
}
