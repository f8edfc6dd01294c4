/** The JSONPath of CRDs: fields, indexes, `[*]`, and filters `[?(@.type=="Ready")]`. */
import { isRecord } from "../../../../common/json.ts";
import { type Dialect, parseSegments, type PathSegment } from "../../../../common/json-path.ts";
import { own } from "../../../../engine/schema/index.ts";

interface Filter {
  readonly type: "filter";
  matches(item: unknown): boolean;
}

const DIALECT: Dialect<Filter> = {
  name: /(?:\\.|[^\\.[\]])+/sy,
  index: /-?\d+/y,
  allowsDotBeforeBracket: true,
  parseFilter,
};

function parseLiteral(text: string): unknown {
  const quoted = /^(['"])(.*)\1$/s.exec(text);
  if (quoted !== null) return quoted[2];
  if (text === "true" || text === "false") return text === "true";
  return Number(text);
}

function parseFilter(expression: string): Filter {
  const [, path, operator, literal] = /^@((?:\.[\w-]+)*)\s*(==|!=)\s*(.+)$/.exec(expression.trim()) ?? [];
  if (path === undefined || literal === undefined) return { type: "filter", matches: () => false };
  const find = evaluateJsonPath(path);
  const wanted = parseLiteral(literal);
  return { type: "filter", matches: (item) => (find(item)[0] === wanted) === (operator === "==") };
}

function select(value: unknown, segment: PathSegment | Filter): readonly unknown[] {
  if (segment.type === "key") return isRecord(value) ? [own(value, segment.key)] : [];
  if (!Array.isArray(value)) return segment.type === "all" && isRecord(value) ? Object.values(value) : [];
  if (segment.type === "index") return [value.at(segment.index)];
  return segment.type === "all" ? value : value.filter((item) => segment.matches(item));
}

/** Compiles a JSONPath to a function that returns the matching values. An unsupported path matches nothing. */
export function evaluateJsonPath(path: string): (value: unknown) => readonly unknown[] {
  const { segments, problem } = parseSegments(path, DIALECT);
  return (root) => {
    let values: readonly unknown[] = problem === undefined ? [root] : [];
    for (const segment of segments) {
      values = values.flatMap((value) => select(value, segment)).filter((value) => value !== undefined);
    }
    return values;
  };
}

/** The keys of a path of the scale subresource, such as `.spec.replicas`. */
export const jsonPathKeys = (path: string): readonly string[] =>
  parseSegments(path, DIALECT).segments.map((segment) => {
    if (segment.type === "key") return segment.key;
    return segment.type === "index" ? String(segment.index) : "*";
  });
