/** A trie node: the last parts of the combinations that end here, and the nodes of longer combinations. */
interface Step {
  readonly ends: Set<string>;
  readonly inner: Map<string, Step>;
}

const step = (): Step => ({ ends: new Set(), inner: new Map() });

/** The set behind `first_seen`. It is a trie, so that a lookup does not need to concatenate the parts. */
export class Seen {
  readonly #root = step();

  /**
   * Adds a combination and returns whether it is new. There must be at least one part; parts are compared as strings.
   */
  first(parts: readonly unknown[], textOf: (part: unknown) => string): boolean {
    let at = this.#root;
    const last = parts.length - 1;
    for (let i = 0; ; i++) {
      const part = parts[i];
      const text = typeof part === "string" ? part : textOf(part);
      if (i === last) {
        // Compare sizes instead of calling `has` and `add`, because hashing a concatenated string is the main cost.
        const before = at.ends.size;
        return at.ends.add(text).size > before;
      }
      let next = at.inner.get(text);
      if (next === undefined) at.inner.set(text, (next = step()));
      at = next;
    }
  }
}
