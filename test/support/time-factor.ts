/** How much slower than usual this machine is. The runner's `--time-factor` sets it. */
export const timeFactor: number = Number(process.env["HAPTIC_TIME_FACTOR"] || 1);

/**
 * A timeout that only keeps a failing test from waiting for ever. Do not scale a deadline that the product promises, or
 * a time that the product is configured with.
 */
export const scaled = (limitMs: number): number => Math.ceil(limitMs * timeFactor);
