/**
 * Warns about mistakes in what templates declare about reloads: `# haptic:` markers and `planRegistry.MapFields`. It
 * reads the templates' text once per configuration, so it does not see markers or map names that are computed.
 */
import { basename } from "node:path/posix";
import { describeChoices, nearestName } from "../../common/spelling.ts";
import type { Assembled } from "./assemble.ts";
import type { ConfigProblem } from "./problems.ts";
import { type ConfigTemplate, toTemplateSources, warningAt } from "./sources.ts";

const MARKERS = ["no-guard", "removable", "deferred"];
const MARKER = /#[ \t]*haptic:([\w-]+)/g;
const REJECTING_RULE =
  /\b(?:http-re(?:quest|sponse)|tcp-re(?:quest|sponse)\s+\w+)\s+(?:deny|reject|tarpit|auth|silent-drop)(?=\s)/;
const MAP_FIELDS = /\bplanRegistry\.MapFields\(\s*["`]([^"`]+)["`]\s*,/g;
const MAP_NAME = /[\w.-]+\.map\b/g;

interface Mistake {
  readonly offset: number;
  readonly message: string;
}

/** Checks the templates of all objects except `skipped`. */
export function checkDeclarations(assembled: Assembled, skipped: ReadonlySet<string>): ConfigProblem[] {
  const sources = toTemplateSources(assembled);
  const maps = Object.keys(assembled.spec.maps ?? {});
  const checked = sources.filter(({ origin }) => !skipped.has(origin.object));
  return checked.flatMap((source) => {
    const mistakes = [...findWrongMarkers(source.text), ...findUnknownMaps(source.text, maps, sources)];
    return mistakes.map(({ offset, message }) => warningAt(source, offset, message));
  });
}

function* findWrongMarkers(text: string): Generator<Mistake> {
  for (const { 0: marker, 1: name = "", index: offset } of text.matchAll(MARKER)) {
    const line = text.slice(text.lastIndexOf("\n", offset) + 1, offset);
    const rule = REJECTING_RULE.exec(line)?.[0];
    if (!MARKERS.includes(name)) {
      yield { offset, message: `the marker "${marker}" is unknown; ${describeChoices(name, MARKERS)}` };
    } else if (marker !== `# haptic:${name}`) {
      yield { offset, message: `the marker "${marker}" has no effect; write "# haptic:${name}"` };
    } else if (name === "no-guard" && rule !== undefined) {
      yield {
        offset,
        message: `"${rule}" rejects requests, but is marked with haptic:no-guard, so new routes serve without it while a reload is pending; remove the marker`,
      };
    }
  }
}

function* findUnknownMaps(
  text: string,
  maps: readonly string[],
  sources: readonly ConfigTemplate[],
): Generator<Mistake> {
  for (const { 1: path = "", index: offset } of text.matchAll(MAP_FIELDS)) {
    const name = basename(path);
    if (maps.includes(name)) continue;
    const texts = sources.map((source) => source.text.replace(MAP_FIELDS, ""));
    const known = new Set([...maps, ...texts.flatMap((each) => each.match(MAP_NAME) ?? [])]);
    // A template may register the map, and may add the extension to its name.
    const stem = `"${name.replace(/\.map$/, "")}"`;
    if (known.has(name) || texts.some((each) => each.includes(stem))) continue;
    const suggestion = nearestName(name, known);
    const advice = suggestion === undefined ? "correct the name, or remove the call" : `did you mean "${suggestion}"?`;
    yield { offset, message: `planRegistry.MapFields declares "${name}", but no template has this map; ${advice}` };
  }
}
