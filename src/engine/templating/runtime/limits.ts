/** The limits of one template run. Work is measured in fuel; one unit is about one loop iteration. */

/** Fuel for loop iterations, calls and work in functions. It lasts for about ten seconds of simple loops. */
export const DEFAULT_FUEL = 200_000_000;
/** UTF-16 units of text that a run may produce: output, macro results over 1 KiB, and long concatenations. */
export const DEFAULT_OUTPUT = 256 * 1024 * 1024;
/** The nesting depth of macro calls, function values and renders. Each level makes resuming a run slightly slower. */
export const DEFAULT_DEPTH = 200;
/** Loop iterations between two checks of the clock. */
export const TICKS_PER_LOOK = 256;
/** Fuel that a run may use without a chance to yield, such as one function call with its callbacks. About 50 ms. */
export const MAX_STRETCH = 5_000_000;
/**
 * The fuel for one loop iteration in a callback of a built-in function such as `map`. It is slower than one step of the
 * function itself.
 */
export const CALLBACK_WEIGHT = 4;
/** The extra fuel for calling a function value, which goes through a generator. */
export const CALL_COST = 8;
/**
 * A run that cannot yield (`tryRun`) may overrun its time slice until it has used this much fuel, which takes a few
 * milliseconds.
 */
export const DIRECT_FUEL = 100_000;
/** The maximum length of a list. Growing a list copies it, which blocks the event loop. */
export const MAX_LIST = 4_000_000;
/** The maximum entries added to one map, and to all maps of a run. Growing a map rehashes it in one step. */
export const MAX_MAP = 500_000;
export const MAX_ENTRIES = 5_000_000;
/** The maximum length of a string in UTF-16 units, because V8 flattens a string in one step. */
export const MAX_TEXT = 32 * 1024 * 1024;
/**
 * A run fails when the process uses more than `MAX_HEAP` of its heap limit, and has added `MAX_OWN_HEAP` during that
 * run. Garbage alone never adds that much. If the heap fills otherwise, the whole render fails a little later.
 */
export const MAX_HEAP = 0.8;
export const MAX_OWN_HEAP = 0.3;
/** The heap is checked once per this many checks of the clock. */
export const LOOKS_PER_HEAP_CHECK = 128;
