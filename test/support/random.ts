/** A seeded generator of numbers with 0 ≤ n < 1 (mulberry32), which makes random tests reproducible. */
export function generator(seed: number): () => number {
  let state = seed;
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let t = Math.imul(state ^ (state >>> 15), 1 | state);
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t;
    return ((t ^ (t >>> 14)) >>> 0) / 4_294_967_296;
  };
}

export const whole = (random: () => number, below: number): number => Math.floor(random() * below);

/** Up to `count` of the items, in random order. */
export function sampleOf<T>(random: () => number, items: readonly T[], count: number): T[] {
  const left = [...items];
  return Array.from({ length: Math.min(count, left.length) }, () => left.splice(whole(random, left.length), 1)[0]!);
}
