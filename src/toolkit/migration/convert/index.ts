/** Converts Ingresses to Gateway API objects, and compares both forms. */
export { convert } from "./conversion.ts";
export { formatObjects, formatReport } from "./format.ts";
export { readCluster, readFiles } from "./input.ts";
export { Installation } from "./installation.ts";
export type { Reference } from "./types.ts";
