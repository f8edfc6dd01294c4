/** Limits of the manifest reader, documented in docs/reference/manifests.md. */

export const MAX_FILE_BYTES = 256 * 2 ** 20;
/** The part of the heap that input may take. The rest is for the stores and the render. */
export const MAX_HEAP_SHARE = 0.6;
/** Nesting of maps and lists, after alias expansion. */
export const MAX_DEPTH = 200;
/** What aliases may add to one file: the length of each copied string, plus `NODE_BYTES` per value. */
export const MAX_ALIAS_BYTES = 32 * 2 ** 20;
export const NODE_BYTES = 16;

export const TOO_DEEP = `nesting exceeds the limit of ${MAX_DEPTH} levels`;
