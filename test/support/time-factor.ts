const setting = process.env["HAPTIC_TIME_FACTOR"] || "1";

/** How much slower than usual this machine is. */
export const timeFactor: number = Number(setting);

// Node's timers overflow at 25 days.
if (!(timeFactor >= 1 && timeFactor <= 100)) {
  throw new Error(`HAPTIC_TIME_FACTOR is "${setting}". Set it to a number from 1 to 100, such as 2.5.`);
}

/**
 * A timeout that only keeps a failing test from waiting for ever. Do not scale a deadline that the product promises, or
 * a time that the product is configured with.
 */
export const scaled = (limitMs: number): number => Math.ceil(limitMs * timeFactor);
