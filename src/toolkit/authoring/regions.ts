/** Finds the templates in a YAML file, even while the file is half typed, and converts positions between the two. */
import { LRUCache } from "lru-cache";
import { fieldPath, MAIN_TEMPLATE, NAME_PREFIX, type TemplateField } from "../../engine/config/index.ts";
import { type LocatedString, locateStrings, type Span } from "../../engine/manifest/index.ts";
import type { Columns } from "./types.ts";

type Path = LocatedString["path"];

/** A template in a file. */
export interface Region extends LocatedString {
  /** The name under which the template is compiled. */
  readonly name: string;
  /** Such as `spec.maps["host.map"].template`, also in Helm values and the files of bundled libraries. */
  readonly field: string;
}

/** The spec is at the top of a bundled library's file, and below `config` in Helm values. */
const SPEC_KEYS: ReadonlySet<unknown> = new Set([undefined, "spec", "config"]);

function identifyTemplate(path: Path): Pick<Region, "name" | "field"> | undefined {
  const start = path.findIndex((key) => key === "haproxyConfig" || Object.hasOwn(NAME_PREFIX, key));
  if (start < 0 || !SPEC_KEYS.has(path[start - 1])) return undefined;
  const isMain = path[start] === "haproxyConfig";
  const owner = isMain ? MAIN_TEMPLATE : NAME_PREFIX[path[start] as TemplateField] + path[start + 1];
  const rest = fieldPath(...path.slice(start + (isMain ? 1 : 2)));
  const field = fieldPath("spec", ...path.slice(start));
  if (rest === "template") return { name: owner, field };
  if (rest === "incremental.bindingsTemplate") return { name: `bindings:${owner}`, field };
  const processor = /^(postProcessing\[\d+\])\.params\.source$/.exec(rest)?.[1];
  return processor === undefined ? undefined : { name: `${owner} ${processor}`, field };
}

const KEY = /^( *)["']?([^\s"'#][^"':]*|[^\s"'#]\S*?)["']?:(?: |$)/;

/** Yields each line with a key: its path by indentation, and the span of the key with the lines below it. */
export function* scanKeys(text: string): Generator<Span & { readonly path: readonly string[] }> {
  const open: { readonly indent: number; readonly key: string; readonly from: number }[] = [];
  let from = 0;
  for (const line of [...text.split("\n"), "---"]) {
    const indent = line.search(/\S/);
    const isInTemplate = open.at(-1)?.key.toLowerCase().endsWith("template") === true && indent > open.at(-1)!.indent;
    if (indent >= 0 && line[indent] !== "#" && !isInTemplate) {
      for (; open.length > 0 && open.at(-1)!.indent >= indent; open.pop()) {
        yield { path: open.map(({ key }) => key), from: open.at(-1)!.from, to: Math.min(from, text.length) };
      }
      const key = KEY.exec(line.slice(0, 500))?.[2];
      if (key !== undefined) open.push({ indent, key, from });
    }
    from += line.length + 1;
  }
}

/** Takes the rest of a text as it stands, because it is not valid YAML. */
export function readVerbatim(text: string, from: number): Omit<LocatedString, "path"> {
  const starts = Array.from({ length: text.length - from }, (_, index) => from + index);
  return { value: text.slice(from), starts, ends: starts.map((at) => at + 1), from, to: text.length };
}

/** Parses each template on its own, so that a mistake elsewhere does not hide it. */
function recoverTemplates(text: string): LocatedString[] {
  const keys = scanKeys(text).filter(({ path }) => identifyTemplate(path) !== undefined);
  return [...keys].map((key) => {
    const entry = text.slice(key.from, key.to);
    const found = locateStrings(entry, (path) => path.length === 1)?.[0] ?? readVerbatim(entry, entry.indexOf(":") + 1);
    const shift = (offset: number): number => key.from + offset;
    const { value, starts, ends, from, to } = found;
    return {
      path: key.path,
      value,
      starts: starts.map(shift),
      ends: ends.map(shift),
      from: shift(from),
      to: shift(to),
    };
  });
}

const cache = new LRUCache<string, readonly Region[]>({
  max: 16,
  memoMethod(text) {
    const strings = locateStrings(text, (path) => identifyTemplate(path) !== undefined) ?? recoverTemplates(text);
    return strings.map((each) => ({ ...each, ...identifyTemplate(each.path)! }));
  },
});

export const findRegions = (text: string): readonly Region[] => cache.memo(text);

/** The span in the file of a part of the template. */
export function toFileSpan(region: Region, from: number, to: number): Span {
  const start = region.starts[from] ?? region.ends.at(-1) ?? region.from;
  return { from: start, to: Math.max(start, region.ends[to - 1] ?? start) };
}

export const toTemplateOffset = ({ starts }: Region, offset: number): number =>
  starts.findLastIndex((start) => start < offset) + 1;

/** The 1-based line at which a span starts, and its columns in that line. */
export function toLineAndColumns(text: string, { from, to }: Span): { line: number; columns: Columns } {
  const lines = text.slice(0, from).split("\n");
  const column = lines.at(-1)!.length;
  return { line: lines.length, columns: [column, column + text.slice(from, to).search(/\n|$/)] };
}

/** Converts the text of a file to the form that `SourceFile` requires. No line or column of a template changes. */
export const normalizeText = (text: string): string => text.replace(/^\uFEFF/, "").replaceAll(/\r\n?/g, "\n");
