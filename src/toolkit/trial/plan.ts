/** The file that the chart's _trial.tpl writes for `haptic trial`. */
import type { TemplateSnippet } from "../../engine/config/index.ts";
import type { KubeObject } from "../../engine/stores/types.ts";
import type { ExpectedAnswer } from "./tally.ts";

/** The installed release has the same in its ConfigMap CONFIG-trial. */
export interface ReleaseSummary {
  /** Changes with the configuration, the libraries and the HAProxy pods' template. */
  readonly digest: string;
  /** By description, a digest of each thing that the trial pod must take from the installed release. */
  readonly needs: Readonly<Record<string, string>>;
}

export interface TrialPlan {
  readonly release: ReleaseSummary;
  /** The template of the new HAProxy pods. */
  readonly pod: {
    readonly metadata: Partial<KubeObject["metadata"]>;
    readonly spec: Readonly<Record<string, unknown>>;
  };
  /** Why the new release can have no additional pod, or "". */
  readonly obstacle: string;
  /** Added to the trial pod's configuration. */
  readonly snippets: Readonly<Record<string, TemplateSnippet>>;
  readonly durationSeconds: number;
  readonly gracePeriodSeconds: number;
  readonly minRequests: number;
  readonly whenInconclusive: "Fail" | "Proceed";
  readonly expect: readonly ExpectedAnswer[];
  readonly attempt: number;
}
