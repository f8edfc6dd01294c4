/** The inputs that the publisher gets from the controller. */
import type { HAProxyCfgStatus } from "../../engine/config/index.ts";
import type { Pause, RenderPlan } from "../../engine/plan/index.ts";
import type { KubeClient } from "../kube/types.ts";
import type { PodPlans } from "./pods.ts";
import type { GateUpdate, StatusParts } from "./status.ts";

/** This leader's `haproxy -c` results. Times are monotonic milliseconds. */
export interface Validation {
  /** The accepted plan. */
  readonly validated:
    | { readonly planId: string; readonly renderedAt: number; readonly validatedAt: number }
    | undefined;
  /** The newest render waits for its result. */
  readonly isChecking: boolean;
  readonly gate: GateUpdate | undefined;
}

export interface PublisherOptions {
  readonly kube: KubeClient;
  readonly namespace: string;
  readonly configName: string;
  /** Returns the UID of the HAProxyTemplateConfig, which owns the published objects. */
  readonly configUid: () => string | undefined;
  /** Bytes above which content is compressed. */
  readonly threshold: () => number;
  readonly plan: (planId: string) => RenderPlan | undefined;
  readonly validation: () => Validation;
  /** Returns the plan ids that the pod last reported, and its error. */
  readonly podPlans: (pod: string) => PodPlans;
  /** Returns undefined while they are unknown. */
  readonly failingBackends?: () => HAProxyCfgStatus["failingBackends"];
  /** Gets the published plan if it is cached, and the published findings. */
  readonly backendFindings?: (
    plan: RenderPlan | undefined,
    published: HAProxyCfgStatus["backendFindings"],
  ) => HAProxyCfgStatus["backendFindings"];
  readonly faults?: () => StatusParts["faults"];
  /** Wall-clock milliseconds. */
  readonly wallClock: () => number;
  /** Monotonic milliseconds. */
  readonly now: () => number;
  readonly pause: Pause;
}
