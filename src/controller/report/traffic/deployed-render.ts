/** A plan, with what the controller knows about its objects and its traffic. */
import type { ServerTime } from "../../../agent/api.ts";
import type { BackendFinding, FailingBackend } from "../../../engine/config/index.ts";
import type { Fault } from "../../../adapters/observe/index.ts";
import type { RenderPlan } from "../../../engine/plan/types.ts";
import type { RenderEffects } from "../../../engine/render/types.ts";
import type { StoreSnapshot } from "../../../engine/stores/types.ts";
import type { Traffic } from "./request-outcomes.ts";

export interface DeployedRender {
  readonly plan: RenderPlan;
  /** `rendered`: no pod is known to have the plan, as on a standby. */
  readonly state: "deployed" | "rendered";
  /** `extraContext` of the active configuration. */
  readonly settings: Readonly<Record<string, unknown>>;
  readonly faults: readonly Fault[];
  /** Those of `faults` that quarantine an object. */
  readonly quarantined?: readonly Fault[];
  /** The backends with failing servers, by name. Undefined if that is unknown. */
  readonly failing?: ReadonlyMap<string, FailingBackend> | undefined;
  /** The backends whose recent requests failed, by name. */
  readonly requestFindings?: ReadonlyMap<string, BackendFinding> | undefined;
  /** Undefined if that is unknown, as on a standby. */
  readonly traffic?: Traffic | undefined;
  /** Asks the HAProxy pods how long these backends' servers take. Empty on a standby. Never rejects. */
  readonly readResponseTimes?: (backends: readonly string[]) => Promise<readonly ServerTime[]>;
  /** On a standby: reads the failures from the status that the leader has published. Never rejects. */
  readonly loadPublished?: (() => Promise<Pick<DeployedRender, "failing" | "requestFindings">>) | undefined;
  /**
   * A new object whenever the watched objects change, because their warnings can change while the rendered files do
   * not.
   */
  readonly inputs: object | undefined;
  /** The watched objects that the plan was rendered from. */
  readonly snapshot?: StoreSnapshot | undefined;
  /** The render's Events and status patches. A standby renders again to get them. Undefined if that fails. */
  loadEffects(signal: AbortSignal): Promise<RenderEffects | undefined>;
}
