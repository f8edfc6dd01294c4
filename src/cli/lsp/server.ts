/** Translates between the Language Server Protocol and src/toolkit/authoring. */
import { debounceTime, Subject, switchMap, tap } from "rxjs";
import {
  type CodeAction,
  CodeActionKind,
  type CompletionItem,
  CompletionItemKind,
  type Connection,
  type Diagnostic,
  type InitializeResult,
  type SemanticTokens,
  SemanticTokensBuilder,
  type TextDocumentPositionParams,
  TextDocumentSyncKind,
} from "vscode-languageserver/node";
import {
  complete,
  type Completion,
  createCursor,
  type Cursor,
  findDefinitions,
  findLoader,
  highlight,
  HIGHLIGHT_TYPES,
  hover,
  listFixes,
  type ProjectOptions,
} from "../../toolkit/authoring/index.ts";
import { messageOf } from "../../common/errors.ts";
import { Checker } from "./checker.ts";
import { Files, type OpenFile, toRange } from "./files.ts";

const DEBOUNCE_MS = 200;

const INITIALIZE_RESULT: InitializeResult = {
  serverInfo: { name: "haptic" },
  capabilities: {
    textDocumentSync: { openClose: true, change: TextDocumentSyncKind.Incremental, save: true },
    completionProvider: { triggerCharacters: [".", '"'] },
    codeActionProvider: true,
    hoverProvider: true,
    definitionProvider: true,
    semanticTokensProvider: { legend: { tokenTypes: [...HIGHLIGHT_TYPES], tokenModifiers: [] }, full: true },
  },
};

const ITEM_KINDS: Readonly<Record<Completion["type"], CompletionItemKind>> = {
  function: CompletionItemKind.Function,
  variable: CompletionItemKind.Variable,
  property: CompletionItemKind.Field,
  type: CompletionItemKind.Struct,
  text: CompletionItemKind.Module,
};

function listCompletionItems(cursor: Cursor, { lines }: OpenFile): CompletionItem[] {
  const { length, options } = complete(cursor);
  const range = { start: lines.positionAt(cursor.offset - length), end: lines.positionAt(cursor.offset) };
  return options.map(({ label, type, detail, info }) => ({
    label,
    kind: ITEM_KINDS[type],
    textEdit: { range, newText: label },
    ...(detail && { detail }),
    ...(info && { documentation: info }),
  }));
}

function listCodeActions(file: OpenFile, diagnostic: Diagnostic): CodeAction[] {
  const { range, message } = diagnostic;
  if (typeof message !== "string") return [];
  return listFixes(file, file.lines.offsetAt(range.start), message).map(({ title, offset, inserted }) => {
    const start = file.lines.positionAt(offset);
    const changes = { [file.uri]: [{ range: { start, end: start }, newText: inserted }] };
    return { title, kind: CodeActionKind.QuickFix, diagnostics: [diagnostic], edit: { changes } };
  });
}

function encodeHighlights(file: OpenFile | undefined): SemanticTokens {
  const builder = new SemanticTokensBuilder();
  for (const { from, to, type } of file === undefined ? [] : highlight(file.text)) {
    const { line, character } = file!.lines.positionAt(from);
    builder.push(line, character, to - from, HIGHLIGHT_TYPES.indexOf(type), 0);
  }
  return builder.build();
}

/** Checks every open file after each change, because it may use the changed one. A further change aborts that. */
function publishDiagnostics(connection: Connection, files: Files, checker: Checker): void {
  async function checkAll(first: string, signal: AbortSignal): Promise<void> {
    for (const uri of new Set([first, ...files.documents.keys()])) {
      const file = files.get(uri);
      if (file === undefined) continue;
      const diagnostics = await checker.check(file, signal).catch((error: unknown) => {
        if (!signal.aborted) connection.console.error(`cannot check ${file.name}: ${messageOf(error)}`);
        return [];
      });
      if (signal.aborted) return;
      await connection.sendDiagnostics({ uri, version: file.version, diagnostics });
    }
  }
  const report = (error: unknown): void => connection.console.error(messageOf(error));
  const changes = new Subject<string>();
  let running = new AbortController();
  changes
    .pipe(
      tap(() => running.abort()),
      debounceTime(DEBOUNCE_MS),
      switchMap((uri) => checkAll(uri, (running = new AbortController()).signal)),
    )
    .subscribe({ error: report });
  files.documents.onDidChangeContent(({ document }) => changes.next(document.uri));
  files.documents.onDidSave(({ document }) => changes.next(document.uri));
  files.documents.onDidClose(({ document: { uri } }) => {
    checker.forget(uri);
    changes.next(uri);
    connection.sendDiagnostics({ uri, diagnostics: [] }).catch(report);
  });
}

export function serve(connection: Connection, options: Omit<ProjectOptions, "readFile">): void {
  const files = new Files();
  const checker = new Checker(files, options);
  const findOwnFile = (uri: string): OpenFile | undefined => {
    const file = files.get(uri);
    return file && findLoader(file) && file;
  };
  const atCursor =
    <T>(handle: (cursor: Cursor, file: OpenFile) => T) =>
    ({ textDocument, position }: TextDocumentPositionParams): T | null => {
      const file = findOwnFile(textDocument.uri);
      if (file === undefined) return null;
      return handle(createCursor(file, file.lines.offsetAt(position), checker.findLoaded(file)), file);
    };

  connection.onInitialize(() => INITIALIZE_RESULT);
  connection.onCompletion(atCursor(listCompletionItems));
  connection.onCodeAction(({ textDocument, context }) => {
    const file = findOwnFile(textDocument.uri);
    return file ? context.diagnostics.flatMap((diagnostic) => listCodeActions(file, diagnostic)) : [];
  });
  connection.onHover(
    atCursor((cursor, { lines }) => {
      const found = hover(cursor);
      if (found === undefined) return null;
      const value = `\`\`\`go\n${found.code}\n\`\`\`\n${found.doc.replaceAll(/[\\*<[]/g, "\\$&")}`.trimEnd();
      const range = { start: lines.positionAt(found.from), end: lines.positionAt(found.to) };
      return { contents: { kind: "markdown" as const, value }, range };
    }),
  );
  connection.onDefinition(
    atCursor((cursor) =>
      findDefinitions(cursor, files.read).map(({ file, line, columns }) => ({
        uri: files.toUri(file),
        range: toRange(line, columns),
      })),
    ),
  );
  connection.languages.semanticTokens.on(({ textDocument }) => encodeHighlights(findOwnFile(textDocument.uri)));
  publishDiagnostics(connection, files, checker);
  files.documents.listen(connection);
  connection.listen();
}
