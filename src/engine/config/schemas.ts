/** Schema documents in files: CustomResourceDefinitions, OpenAPI v3 documents, single schemas; for `--schema-dir`. */
import { readDocuments } from "../manifest/index.ts";
import { toConfigProblem } from "./files.ts";
import type { ConfigProblem } from "./problems.ts";

export interface SchemaFiles {
  /** Parsed documents, in the order of the files' names. */
  readonly documents: readonly unknown[];
  /** File of each document. */
  readonly files: readonly string[];
  readonly problems: readonly ConfigProblem[];
}

/** Reads the *.yaml, *.yml and *.json files in folders and below them, and single files. */
export function loadSchemaFiles(paths: readonly string[]): SchemaFiles {
  const { documents, problems } = readDocuments(paths, { recursive: true });
  return {
    documents: documents.map(({ value }) => value),
    files: documents.map(({ file }) => file),
    problems: problems.map(toConfigProblem),
  };
}
