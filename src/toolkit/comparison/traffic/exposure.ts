/** Decides whether a request has lost its protection. */

export interface Answer {
  /** A status code, `closed` or `timeout`. */
  readonly status: string;
  readonly location?: string | undefined;
  /** Whether the proxy answered without a pod. It is unknown for a proxy that is seen only from outside. */
  readonly isFromProxy?: boolean;
}

/** Whether the old proxy refused the request for `url`, and the new one may pass it to the application. */
export function isExposed(before: Answer, after: Answer, url: string): boolean {
  if (after.isFromProxy || before.status === after.status) return false;
  // A redirect counts as a refusal, because it may lead to a sign-in page or to HTTPS.
  if (after.status.startsWith("2")) return before.isFromProxy === true || /^([34]|closed)/.test(before.status);
  // After a denial, a redirect, 404 or 405 may be the application's own. A redirect to HTTPS is not.
  const isUpgrade = after.location === url.replace(/^http:/, "https:");
  return /^(40[13]|closed)/.test(before.status) && /^(3|40[45])/.test(after.status) && !isUpgrade;
}
