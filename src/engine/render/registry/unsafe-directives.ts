/**
 * Rejects directives that crash HAProxy's worker, and with it the master, when they are in a `defaults` section.
 * `errorfiles` crashes when a backend is added from that section at runtime, and `http-request cache-use` at the first
 * request (tested on 3.0, 3.2 and 3.4). `haproxy -c` accepts both, so the section's text is scanned here.
 */
import { TemplateFault } from "../../templating/index.ts";

const UNSAFE_DIRECTIVES: readonly {
  readonly words: readonly string[];
  readonly when: string;
  readonly hint: string;
}[] = [
  { words: ["errorfiles"], when: "when a backend is added from it", hint: "use errorfile or http-error lines" },
  { words: ["http-request", "cache-use"], when: "at the first request", hint: "put the cache into the frontend" },
];

/** @throws TemplateFault with the line number of the directive. */
export function rejectUnsafeDirectives(what: string, text: string): void {
  let line = "";
  text.split("\n").forEach((raw, index) => {
    line += raw;
    // A trailing backslash continues the line.
    if (/(^|[^\\])(\\\\)*\\$/.test(raw)) return void (line = `${line.slice(0, -1)} `);
    const words = wordsOf(line);
    line = "";
    const found = UNSAFE_DIRECTIVES.find((directive) => directive.words.every((word, at) => words[at] === word));
    if (found === undefined) return;
    throw new TemplateFault(
      `${what} contains ${found.words.join(" ")} in line ${index + 1}, which crashes HAProxy ${found.when}`,
      found.hint,
    );
  });
}

/** The first two words of a line, without the quotes and backslashes that HAProxy would remove. */
function wordsOf(line: string): string[] {
  return line
    .replace(/["'\\]/g, "")
    .trim()
    .split(/\s+/, 2);
}
