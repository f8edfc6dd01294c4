/** Label selectors of Services. */
import type { KubeObject } from "../../engine/stores/index.ts";
import { error, type Finding } from "./finding.ts";

export type Selector = Readonly<Record<string, string>>;

export const selects = (selector: Selector, { metadata: { labels } }: Pick<KubeObject, "metadata">): boolean =>
  Object.entries(selector).every(([key, value]) => labels?.[key] === value);

export const formatSelector = (selector: Selector): string =>
  Object.entries(selector)
    .map(([key, value]) => `${key}=${value}`)
    .join(",");

export const selectsNoHaproxyPod = (service: string, selector: Selector): Finding =>
  error(
    "ServiceSelectsNoPod",
    service,
    `Its selector ${formatSelector(selector)} matches no HAProxy pod, so no request through it reaches HAProxy.`,
    "Restore the Service with `helm upgrade`, or correct spec.selector.",
  );
