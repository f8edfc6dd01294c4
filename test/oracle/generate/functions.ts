/** How the generator calls each function so that most calls succeed: kinds of its arguments, and its result type. */

/**
 * The format is `name: "arg arg … -> result"`. An argument is a type, or a special kind that expressions.ts generates.
 * `arg?` is optional and `arg*` repeats.
 */
export const CALLS: Readonly<Record<string, string>> = {
  fallback: "maybe scalar -> any",
  coalesce: "maybe scalar -> any",
  dig: "object key* -> any",
  dig_string: "object string key -> string",
  isNil: "maybe -> bool",
  tostring: "scalar -> string",
  toint: "scalar -> int",
  tofloat: "digits -> float64",
  toJSON: "value -> string",
  debug: "value string? -> string",
  fail: "string -> string",
  first_seen: "scalar* -> bool",
  toLower: "string -> string",
  toUpper: "string -> string",
  title: "words -> string",
  capitalize: "string -> string",
  capitalizeAll: "string -> string",
  toKebab: "words -> string",
  abbreviate: "string small -> string",
  replace: "scalar string string -> string",
  replaceAll: "string string string -> string",
  split: "string separator -> []string",
  splitN: "string separator small -> []string",
  splitAfter: "string text -> []string",
  join: "list string -> string",
  join_key: "string scalar* -> string",
  strip: "scalar -> string",
  trimSpace: "scalar -> string",
  trim: "string string -> string",
  trimLeft: "string string -> string",
  trimRight: "string string -> string",
  trimPrefix: "string string -> string",
  trimSuffix: "string string -> string",
  hasPrefix: "string string -> bool",
  hasSuffix: "string string -> bool",
  index: "string string -> int",
  lastIndex: "string text -> int",
  indexAny: "string string -> int",
  runeCount: "string -> int",
  isdigit: "scalar -> bool",
  basename: "string -> string",
  strings_contains: "scalar string -> bool",
  strings_split: "scalar separator -> []string",
  strings_splitn: "scalar separator small -> []string",
  strings_trim: "scalar -> string",
  strings_lower: "scalar -> string",
  indent: "lines width? bool? bool? -> string",
  make_guid: "scalar* -> string",
  sprint: "value* -> string",
  sprintf: "format -> string",
  regex_search: "scalar pattern -> bool",
  sanitize_regex: "scalar -> string",
  semver_gte: "version version -> bool",
  toSlice: "list -> []any",
  toStringSlice: "scalars -> []string",
  shard_slice: "[]any small small -> []any",
  glob_match: "[]string glob -> []string",
  map_extract: "objects path -> []any",
  map: "scalars mapper -> []any",
  filter: "[]any predicate -> []any",
  reject: "[]any predicate -> []any",
  flat_map: "[]any mapper -> []any",
  unique: "[]string -> []string",
  unique_by: "[]any byKey -> []any",
  group_by: "objects byKey -> map[string]any",
  selectattr: "objects attr -> []any",
  sort_strings: "list -> []string",

  sort_by: "objects criteria -> []any",
  count_by: "objects byKey -> map[string]any",
  index_by: "objects byKey -> map[string]any",
  keys: "object -> []string",
  merge: "map[string]any map[string]any -> map[string]any",

  to_str_map: "flatMap -> map[string]any",
  ceil: "float64 -> float64",
  floor: "float64 -> float64",
  abs: "int -> int",
  min: "int int* -> int",
  max: "int int* -> int",
  pow: "smallFloat small -> float64",
  seq: "small -> []int",
  b64decode: "encoded -> string",
  b64encode: "scalar -> string",
  base64: "string -> string",
  hex: "string -> string",

  htmlEscape: "string -> string",
  md5: "string -> string",
  sha1: "string -> string",
  sha256: "string -> string",
  hmacSHA1: "string string -> string",
  hmacSHA256: "string string -> string",
  parse_yaml: "document -> any",
  jsonpathGet: "object jsonpath -> any",
  cidr_partition: "networks -> map[string]any",
  certificate_info: "pem pem -> map[string]any",
};

const ARCHIVE =
  "H4sIAAAAAAACA+3VSw7CIBSF4Tt2FV2BAuXCetpG46CRpGLi8kWHDNpRSRr/b0ICEx45h/Gc31n2ZYrg/W8s6rGwYtU67Xvvv/PWGeekM9LA65mHpWxlSWn1HrbW68MdxCj4Z1N63C4N8h9VV/JvqvzbGIN0Sv7bvP+w7yew3f+h7v+oPf3fwv06z+lEDwIAAAAAAAAAAAAAcGQffKaayAAoAAA=";
const KEY =
  "-----BEGIN PUBLIC KEY-----\\nMCowBQYDK2VwAyEAGb9ECWmEzf6FQbrBZ9w7lshQhqowtrbLDFw4rXAxZuE=\\n-----END PUBLIC KEY-----\\n";

/**
 * Complete expressions for functions with special argument or result types. `{type}` is a placeholder for an expression
 * of that type.
 */
export const WHOLE: Readonly<Record<string, readonly (readonly [expression: string, type: string])[]>> = {
  regexp: [
    ["regexp(`[a-c]+`).Match({string})", "bool"],
    ["regexp(`[0-9]+|x`).Find({string})", "string"],
    ["(regexp(`[a-z]`).FindAll({string}, 3) | join(`,`))", "string"],
    ["regexp(`[aeiou]`).ReplaceAll({string}, `_`)", "string"],
    ["regexp(`(`).Find({string})", "string"],
  ],
  now: [
    ["now().Format(`2006-01-02 15:04`)", "string"],
    ["int(now().Unix())", "int"],
  ],
  date: [
    ["date(200{digit}, 14, {small}, 25, 0, 61, 0, `UTC`).Format(`Mon, 02 Jan 15:04:05 MST`)", "string"],
    ["int(date(2026, {small}, 3, 4, 5, 6, 0, ``).Unix())", "int"],
  ],
  parseTime: [
    ["parseTime(`2006-01-02`, `2026-11-30`).Year()", "int"],
    ["parseTime(`2006-01-02`, `{word}`).Year()", "int"],
  ],
  unixTime: [["unixTime({small}, 0).Format(`2006-01-02 15:04:05`)", "string"]],
  parseDuration: [
    ["parseDuration(`1h30m`).Minutes()", "float64"],
    ["parseDuration(`{word}`).Seconds()", "float64"],
  ],
  sort: [
    ["(sort({[]string}, nil) | join(`,`))", "string"],
    ["(sort({[]int}, func(a any, b any) bool { return toint(a) > toint(b) }) | join(`,`))", "string"],
  ],
  reverse: [["(reverse({[]any}) | toJSON())", "string"]],
  formatInt: [["formatInt({int}, {base})", "string"]],

  parseInt: [["parseInt({digitsText}, {base})", "int"]],
  parseFloat: [["parseFloat({digitsText})", "float64"]],
  marshalJSON: [["marshalJSON({value})", "string"]],
  marshalJSONIndent: [["marshalJSONIndent({value}, `{blank}`, ` `)", "string"]],
  unmarshalJSON: [["unmarshalJSON({document}, map[string]any{}) == nil", "bool"]],
  unmarshalYAML: [["unmarshalYAML({document}, map[string]any{}) == nil", "bool"]],

  jsonpathSet: [["toJSON(jsonpathSet({object}, `{setPath}`, {value}))", "string"]],
  untar_gz: [
    [`toJSON(untar_gz(b64decode("${ARCHIVE}")))`, "string"],
    ["toJSON(untar_gz({string}))", "string"],
  ],
  public_key_info: [
    [`(public_key_info("${KEY}") | dig("algorithm"))`, "any"],
    ["(public_key_info({string}) | dig(`algorithm`))", "any"],
  ],
  condition: [["toJSON(condition({string}, `{status}`, `{reason}`, {string}, {maybeInt}, {string}))", "string"]],
  transitionTime: [
    [
      "transitionTime([]any{map[string]any{`type`: `Ready`, `status`: `True`, `lastTransitionTime`: `2026-01-01T00:00:00Z`}}, `{conditionType}`, `{status}`)",
      "string",
    ],
    ["transitionTime(nil, `Ready`, `{status}`)", "string"],
  ],
  splitAfterN: [["(splitAfterN({string}, {separator}, {small}) | join(`|`))", "string"]],
  on_own_lines: [["on_own_lines({lines}, {string}, {lines})", "string"]],
};
