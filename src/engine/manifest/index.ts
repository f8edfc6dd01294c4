/** The manifest reader: YAML and JSON as kubectl reads them, with line numbers. */
export { type Document, type Documents, type FileProblem, parseDocuments, parseYaml } from "./documents.ts";
export { splitField } from "./fields.ts";
export { decodeText, loadStdin, readDocuments, readText } from "./files.ts";
export { formatYaml } from "./format.ts";
export { readRepository, readSkipped } from "./repository.ts";
export { type LocatedString, locateStrings, type Span } from "./strings.ts";
