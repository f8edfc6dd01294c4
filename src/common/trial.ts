/** What the controller, `haptic trial` and `haptic doctor` share about the trial of an upgrade. */

/** A trial pod has its own name in this label. It is in the release's Services, but only its trial deploys to it. */
export const TRIAL_LABEL = "haproxy-haptic.org/trial";

interface Labeled {
  readonly metadata: { readonly labels?: Readonly<Record<string, string>> | undefined };
}

/** Undefined for a pod of the installed release. */
export const trialOf = ({ metadata }: Labeled): string | undefined => metadata.labels?.[TRIAL_LABEL];

/** The ConfigMap with the last trial's `result` and `message`. */
export const trialResultName = (configName: string): string => `${configName}-trial-result`;
