/** Explains a request from the client's side: the certificate, redirects, forwarding headers and missing routes. */
export { type ClientExplanation, explainForClient } from "./client-explanation.ts";
export { formatExplanation, formatRows } from "./report.ts";
export { type ClientSettings, pickClientSettings } from "./settings.ts";
