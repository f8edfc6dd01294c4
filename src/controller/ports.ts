/** The controller's external dependencies. Simulations pass fakes and run the same wiring. */
import type { WebhookServer } from "../adapters/admission/index.ts";
import type { LeaseTimes } from "../engine/config/index.ts";
import type { AllowList } from "../adapters/httpcontent/index.ts";
import type { Clock } from "../adapters/kube/index.ts";
import type { KubeClient } from "../adapters/kube/types.ts";
import type { LogLevel } from "../adapters/observe/index.ts";
import type { AgentConnect } from "./agent-port.ts";
import type { CompileConfig } from "./config/iteration.ts";
import type { Heap } from "./memory/heap.ts";
import type { CheckFiles } from "./validate/change-checker.ts";
import type { FindProblems } from "./report/traffic/problem-reporter.ts";

/** The part of pino's interface that is used: constant messages, variables as keys. */
export interface Log {
  debug(fields: object, message: string): void;
  info(fields: object, message: string): void;
  warn(fields: object, message: string): void;
  error(fields: object, message: string): void;
}

export interface ControllerPorts {
  readonly kube: KubeClient;
  readonly namespace: string;
  readonly configName: string;
  /** This replica's name, used as the Lease holder and the source of Events. */
  readonly identity: string;
  /** The election timings to use where the configuration sets none. Default: the built-in ones. */
  readonly leaseTimes?: LeaseTimes;
  /** How long a template waits for the read that confirms policies. Default: 100 ms. */
  readonly policyGraceMs?: number | undefined;
  readonly clock: Clock;
  /** 0 ≤ value < 1. */
  readonly random: () => number;
  /** Wall-clock milliseconds. */
  readonly wallClock: () => number;
  readonly log: Log;
  readonly logLevel?: LogLevel;
  readonly connect: AgentConnect;
  readonly compile: CompileConfig;
  readonly check: CheckFiles;
  /** Runs `haproxy -c` on the changed parts of trial renders, without waiting for `check`. Default: `check`. */
  readonly checkChange?: CheckFiles;
  /** Absent when the admission webhook is off. */
  readonly webhook?: { readonly server: WebhookServer; readonly check: CheckFiles };
  /** The version of the local HAProxy binary, such as `3.4.7`. Renders target it while no pod is known. */
  readonly haproxyVersion: string;
  /** The local HAProxy's build options. The pods run the same image. */
  readonly haproxyFeatures?: readonly string[] | undefined;
  /** HAPTIC's version; "" or absent if unknown. */
  readonly version?: string;
  /** Identifies this pod's image and settings among those of a Helm release's revisions. */
  readonly revision?: string | undefined;
  /** Overrides `spec.dataplane.port`. */
  readonly agentPort?: number;
  /** Where templates may fetch from. */
  readonly httpAllowList?: AllowList | undefined;
  /** Finds the failing routes and expiring certificates, for metrics and Events. */
  readonly findProblems?: FindProblems | undefined;
  /** Absent if the controller cannot start a garbage collection. */
  readonly heap?: Heap | undefined;
  /** Set in a trial, whose controller deploys only to this pod and reports nothing to the cluster. */
  readonly trialPod?: string | undefined;
  /** Yields to the event loop. */
  readonly pause: () => Promise<void>;
}

/** API version of the configuration's own kinds. */
export const API_VERSION = "haproxy-haptic.org/v1alpha1";
