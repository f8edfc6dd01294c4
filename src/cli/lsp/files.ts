/** The files that the editor has open, and those on disk. */
import { readFileSync, statSync } from "node:fs";
import { fileURLToPath, pathToFileURL } from "node:url";
import { type Range, TextDocuments } from "vscode-languageserver/node";
import { TextDocument } from "vscode-languageserver-textdocument";
import { type Columns, normalizeText, type SourceFile } from "../../toolkit/authoring/index.ts";

/** Larger files are dumps of a cluster rather than examples for a template. */
const MAX_FILE_BYTES = 2 * 1024 * 1024;

export interface OpenFile extends SourceFile {
  readonly uri: string;
  readonly version: number;
  /** Converts between positions and offsets in `text`. */
  readonly lines: TextDocument;
}

/** A buffer that is not a local file is named by its URI. */
const toName = (uri: string): string => (uri.startsWith("file:///") ? fileURLToPath(uri) : uri);

export const toRange = (line: number, [from, to]: Columns): Range => ({
  start: { line: line - 1, character: from },
  end: { line: line - 1, character: to },
});

export class Files {
  readonly documents = new TextDocuments(TextDocument);

  get(uri: string): OpenFile | undefined {
    const document = this.documents.get(uri);
    if (document === undefined) return undefined;
    const { version } = document;
    const text = normalizeText(document.getText());
    return { uri, version, name: toName(uri), text, lines: TextDocument.create(uri, "yaml", version, text) };
  }

  /** Editors differ in how they escape a URI, so an open file keeps its own. */
  toUri(name: string): string {
    return this.#findOpen(name) ?? pathToFileURL(name).href;
  }

  readonly read = (name: string): string | undefined => {
    const uri = this.#findOpen(name);
    if (uri !== undefined) return this.get(uri)?.text;
    try {
      const stats = statSync(name);
      return stats.isFile() && stats.size <= MAX_FILE_BYTES ? normalizeText(readFileSync(name, "utf8")) : undefined;
    } catch {
      // The file was deleted, or is not readable.
      return undefined;
    }
  };

  #findOpen(name: string): string | undefined {
    return this.documents.keys().find((uri) => toName(uri) === name);
  }
}
