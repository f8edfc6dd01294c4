/** Types of YAML scalars as kubectl resolves them: YAML 1.1 booleans and octals, but no dates or base-60 numbers. */
import { narrowInteger } from "../../common/json.ts";

export type Scalar = string | number | bigint | boolean | null;

const spellings = (words: string, value: Scalar): [string, Scalar][] => words.split(" ").map((word) => [word, value]);

const KEYWORDS: ReadonlyMap<string, Scalar> = new Map([
  ["", null],
  ...spellings("~ null Null NULL", null),
  ...spellings("y Y yes Yes YES on On ON true True TRUE", true),
  ...spellings("n N no No NO off Off OFF false False FALSE", false),
  ...spellings(".nan .NaN .NAN", Number.NaN),
  ...spellings(".inf .Inf .INF +.inf +.Inf +.INF", Infinity),
  ...spellings("-.inf -.Inf -.INF", -Infinity),
]);

const INTEGER = /^([-+]?)(0x[\da-f]{1,64}|0b[01]{1,64}|0o[0-7]{1,64}|0[0-7]{0,64}|[1-9]\d{0,19})$/i;
const FLOAT = /^[-+]?(\.\d+|\d+(\.\d*)?)(e[-+]?\d+)?$/i;

export function resolvePlain(text: string): Scalar {
  const keyword = KEYWORDS.get(text);
  if (keyword !== undefined) return keyword;
  if (!/^[-+.\d]/.test(text)) return text;
  const digits = text.replaceAll(text.startsWith(".") ? /(?<=\d)_(?=\d)/g : /_/g, "");
  // kubectl also accepts the sign after a binary prefix, as in `0b-1`.
  const [, sign, magnitude] = INTEGER.exec(digits.replace(/^(0b)([-+])/, "$2$1")) ?? [];
  if (magnitude !== undefined) {
    const value = BigInt(magnitude.replace(/^0(?=\d)/, "0o"));
    if (value < 2n ** 64n) return narrowInteger(sign === "-" ? -value : value);
  }
  return FLOAT.test(digits) && Number.isFinite(Number(digits)) ? Number(digits) : text;
}

/** Undefined when the text does not fit the tag. Unknown tags yield strings. */
export function resolveTagged(tag: string, text: string): Scalar | undefined {
  const value = resolvePlain(text);
  switch (tag) {
    case "!!binary":
      return /^[\sA-Za-z\d+/=]*$/.test(text) ? Buffer.from(text, "base64").toString("utf8") : undefined;
    case "!!null":
      return value === null ? value : undefined;
    case "!!bool":
      return typeof value === "boolean" ? value : undefined;
    case "!!int":
      return typeof value === "bigint" || Number.isInteger(value) ? value : undefined;
    case "!!float":
      return typeof value === "bigint" || typeof value === "number" ? Number(value) : undefined;
    default:
      return text;
  }
}
