/** Notices when a route that has worked answers only with its redirect to HTTPS, or with its pods' 404. */
import { isDeepStrictEqual } from "node:util";
import type { RouteEnding, RouteOutcome } from "../../../agent/api.ts";
import type { KubeObject } from "../../../engine/stores/types.ts";
import type { Verdict } from "./request-findings.ts";
import { WINDOW_MS } from "./request-history.ts";
import { classifyEnding } from "./route-endings.ts";

type Metadata = KubeObject["metadata"];

const MIN_REQUESTS = 5;
const MIN_DURATION_MS = 180_000;
/** A success that is read this soon after an edit may have come before it. */
const EDIT_DELAY_MS = 90_000;

const isRedirect = ({ reason }: RouteEnding): boolean => reason === "https_redirect";
const isNotFound = (ending: RouteEnding): boolean => ending.status === 404 && classifyEnding(ending) === "answered";
const isOtherAnswer = (ending: RouteEnding): boolean =>
  ["answered", "intended"].includes(classifyEnding(ending)) && !isNotFound(ending);

/** An annotation changes no generation, and a status changes nothing here. */
const isSameEdit = (a: Metadata, b: Metadata): boolean =>
  a === b || (a.uid === b.uid && a.generation === b.generation && isDeepStrictEqual(a.annotations, b.annotations));

export class LostPages {
  #metadata: Metadata | undefined;
  #editedAt = -Infinity;
  #workedAt = -Infinity;
  /** The requests since the last other answer. */
  #run: { readonly from: number; to: number; redirects: number; notFound: number } | undefined;

  add(outcomes: readonly RouteOutcome[], at: number, metadata: Metadata | undefined): void {
    if (metadata && this.#metadata && !isSameEdit(metadata, this.#metadata)) this.#editedAt = at;
    this.#metadata = metadata ?? this.#metadata;
    const endings = outcomes.flatMap((outcome) => outcome.endings ?? []);
    const hasWorked = outcomes.some(({ successes }) => successes > 0);
    if (hasWorked) this.#workedAt = at;
    if (hasWorked || endings.some(isOtherAnswer) || at - (this.#run?.to ?? at) > WINDOW_MS) {
      this.#run = undefined;
      return;
    }
    for (const ending of endings.filter((each) => isRedirect(each) || isNotFound(each))) {
      this.#run ??= { from: at, to: at, redirects: 0, notFound: 0 };
      this.#run.to = at;
      this.#run[isRedirect(ending) ? "redirects" : "notFound"] += ending.count;
    }
  }

  /** Anyone can cause these responses, so they are never an error. */
  judge(now: number): Verdict | undefined {
    if (this.#run === undefined || this.#workedAt <= this.#editedAt + EDIT_DELAY_MS) return undefined;
    const { from, to, redirects, notFound } = this.#run;
    if (redirects + notFound < MIN_REQUESTS || to - from < MIN_DURATION_MS || now - to > WINDOW_MS) return undefined;
    const results = [notFound > 0 && "404 from the pods", redirects > 0 && "the redirect to HTTPS"].filter(Boolean);
    return {
      reason: notFound > 0 ? "OnlyNotFound" : "OnlyRedirects",
      severity: "warning",
      message: `All ${redirects + notFound} recent requests got ${results.join(" or ")}. The route worked before, and has not been edited since.`,
    };
  }
}
