/**
 * The playground's HTTP server. A configuration can make `haproxy -c` run Lua as the user, and saving writes files, so
 * only the user's own page may submit one: the server listens on loopback, checks Host and Origin, and serves everything
 * below an unguessable path.
 *
 * Rendering in the browser would allow a hosted page. But the template engine depends on Node's `vm` for its closed
 * realm and its watchdog, and only a real `haproxy -c` can give HAProxy's verdict. A second implementation of either
 * would disagree with the controller. The page sends its files to `haptic playground`, which runs the code of the other
 * commands and streams one update per step. A new edit closes the stream, which aborts the work. Only the templates
 * that an edit affects are compiled again. CodeMirror is a development dependency: the package ships the bundled page,
 * and a checkout bundles it at startup.
 */
import { randomBytes, timingSafeEqual } from "node:crypto";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { extname, resolve } from "node:path";
import { readAtMost } from "../../common/streams.ts";
import { complete, createCursor, type Cursor, highlight, hover, normalizeText } from "../../toolkit/authoring/index.ts";
import { isRecord } from "../../common/json.ts";
import { packagePath } from "../../common/package-path.ts";
import type { Evaluator } from "./evaluator.ts";
import type { SourceFile, Workspace } from "./protocol.ts";
import { readForm, sendForm } from "./requests.ts";
import type { OwnFiles } from "./workspaces.ts";

const MAX_BODY_BYTES = 16 * 1024 * 1024;

const TYPES: Readonly<Record<string, string>> = { ".html": "text/html", ".css": "text/css", ".js": "text/javascript" };

const HEADERS = {
  "cache-control": "no-store",
  // CodeMirror creates style elements.
  "content-security-policy":
    "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; img-src data:; connect-src 'self'; " +
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
  "referrer-policy": "same-origin",
  "x-content-type-options": "nosniff",
};

interface ServerOptions {
  readonly port: number;
  readonly page: ReadonlyMap<string, Buffer>;
  readonly examples: readonly Workspace[];
  readonly ownFiles: OwnFiles | undefined;
  readonly evaluator: Evaluator;
}

class HttpError extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

function send(response: ServerResponse, type: string, body: string | Buffer, status = 200): void {
  response.writeHead(status, { ...HEADERS, "content-type": `${type}; charset=utf-8` }).end(body);
}

function checkOrigin({ headers: { host = "", origin } }: IncomingMessage): void {
  // Any port, so that an SSH tunnel works. A page that rebinds its DNS name still sends that name.
  if (!/^(127\.0\.0\.1|localhost)(:\d+)?$/.test(host)) {
    throw new HttpError(403, "Open the playground on 127.0.0.1 or localhost.");
  }
  if (origin !== undefined && origin !== `http://${host}`) throw new HttpError(403, "Other origins are not allowed.");
}

async function readJson(request: IncomingMessage): Promise<Record<string, unknown>> {
  if (request.headers["content-type"] !== "application/json") throw new HttpError(415, "Send application/json.");
  // Node discards a body that is left unread. A browser reads no response before it has sent all of it.
  const isTooLarge = Number(request.headers["content-length"]) > MAX_BODY_BYTES;
  const bytes = isTooLarge ? undefined : await readAtMost(request, MAX_BODY_BYTES);
  if (bytes === undefined) throw new HttpError(413, "The files are too large for the playground. Use haptic render.");
  try {
    const body: unknown = JSON.parse(bytes.toString());
    return isRecord(body) ? body : {};
  } catch {
    throw new HttpError(400, "The body is not JSON.");
  }
}

function toFiles(value: unknown): readonly SourceFile[] {
  const isFile = (file: unknown): boolean =>
    isRecord(file) && typeof file["name"] === "string" && typeof file["text"] === "string";
  if (!Array.isArray(value) || !value.every(isFile)) throw new HttpError(400, "Expected a list of {name, text}.");
  return (value as SourceFile[]).map(({ name, text }) => ({ name, text: normalizeText(text) }));
}

function toText(value: unknown): string {
  if (typeof value !== "string") throw new HttpError(400, "Expected a string.");
  return value;
}

async function readCursor(evaluator: Evaluator, request: IncomingMessage): Promise<Cursor> {
  const { files, before, after = "" } = await readJson(request);
  const file = { name: "", text: toText(before) + toText(after) };
  return createCursor(file, toText(before).length, evaluator.loadLeniently(toFiles(files)));
}

async function saveFile(ownFiles: OwnFiles | undefined, request: IncomingMessage): Promise<void> {
  const { name, text, previous } = await readJson(request);
  const result = ownFiles?.save({ name: toText(name), text: toText(text), previous: toText(previous) });
  if (result === "changed") throw new HttpError(409, "The file has changed on disk, or is gone.");
  if (result !== "saved") throw new HttpError(403, "The playground saves only the files that it has opened.");
}

function readLibraryFile(path: string): string {
  const file = resolve(path);
  if (
    !file.startsWith(`${packagePath("charts/haptic/charts/libraries")}/`) ||
    !/\.(yaml|lua)$/.test(file) ||
    !existsSync(file)
  ) {
    throw new HttpError(404, "This is not a file of the bundled libraries.");
  }
  return readFileSync(file, "utf8");
}

/** Sends one JSON object per line. */
async function stream(response: ServerResponse, run: (signal: AbortSignal) => AsyncIterable<object>): Promise<void> {
  // The page closes the connection when the user types again.
  const closed = new AbortController();
  response.on("close", () => closed.abort());
  for await (const update of run(closed.signal)) {
    if (!response.headersSent) response.writeHead(200, { ...HEADERS, "content-type": "application/x-ndjson" });
    // Wait for the write, so that the update is sent before the next step blocks the event loop.
    await new Promise((done) => response.write(`${JSON.stringify(update)}\n`, done));
  }
  response.end();
}

async function route(
  { page, examples, ownFiles, evaluator }: ServerOptions,
  token: string,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  checkOrigin(request);
  const { pathname, searchParams } = new URL(request.url ?? "/", "http://localhost");
  const [, given = "", name = ""] = /^\/([^/]*)\/(.*)$/.exec(pathname) ?? [];
  if (given.length !== token.length || !timingSafeEqual(Buffer.from(given), Buffer.from(token))) {
    throw new HttpError(404, "Open the address that haptic playground printed.");
  }
  switch (`${request.method} ${name}`) {
    case "GET workspaces":
      return send(response, "application/json", JSON.stringify(ownFiles ? [ownFiles.read(), ...examples] : examples));
    case "GET library":
      return send(response, "text/plain", readLibraryFile(searchParams.get("file") ?? ""));
    case "POST evaluate": {
      const { files, baseline, withBundledTests } = await readJson(request);
      const input = { files: toFiles(files), baseline: toFiles(baseline), withBundledTests: withBundledTests === true };
      return stream(response, (signal) => evaluator.evaluate(input, signal));
    }
    case "POST request": {
      const { files, form } = await readJson(request);
      return stream(response, (signal) =>
        sendForm(readForm(form), (now) => evaluator.renderAt(toFiles(files), now, signal)),
      );
    }
    case "POST complete":
      return send(response, "application/json", JSON.stringify(complete(await readCursor(evaluator, request))));
    case "POST hover":
      return send(response, "application/json", JSON.stringify(hover(await readCursor(evaluator, request)) ?? null));
    case "POST highlight":
      return send(response, "application/json", JSON.stringify(highlight(toText((await readJson(request))["text"]))));
    case "POST save":
      await saveFile(ownFiles, request);
      return send(response, "text/plain", "Saved.\n");
    default: {
      const file = name || "index.html";
      if (request.method !== "GET" || !page.has(file)) throw new HttpError(404, "Not found.");
      return send(response, TYPES[extname(file)] ?? "text/plain", page.get(file)!);
    }
  }
}

export async function startServer(options: ServerOptions): Promise<{ url: string; close(): Promise<void> }> {
  const token = randomBytes(16).toString("hex");
  const server = createServer((request, response) => {
    route(options, token, request, response).catch((error: Error) => {
      if (response.headersSent) response.destroy();
      else send(response, "text/plain", `${error.message}\n`, error instanceof HttpError ? error.status : 500);
    });
  });
  await once(server.listen(options.port, "127.0.0.1"), "listening");
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/${token}/`,
    async close() {
      server.close();
      server.closeAllConnections();
      await once(server, "close");
    },
  };
}
