/** Requests to the playground's server. */
import type {
  Completions,
  CursorRequest,
  EvaluateRequest,
  Highlight,
  Hover,
  SaveRequest,
  SourceFile,
  Update,
  Workspace,
} from "../protocol.ts";
import type { RequestForm, RequestResult } from "../request-protocol.ts";

async function request(path: string, body?: object, signal: AbortSignal | null = null): Promise<Response> {
  const post = body && { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(body) };
  const response = await fetch(path, { ...post, signal });
  if (!response.ok) throw new Error(await response.text());
  return response;
}

export const fetchWorkspaces = async (): Promise<Workspace[]> =>
  (await request("workspaces")).json() as Promise<Workspace[]>;

export const fetchLibraryFile = async (file: string): Promise<string> =>
  (await request(`library?file=${encodeURIComponent(file)}`)).text();

export const saveFile = (body: SaveRequest): Promise<unknown> => request("save", body);

export const fetchHighlights = async (text: string): Promise<Highlight[]> =>
  (await request("highlight", { text })).json() as Promise<Highlight[]>;

export const fetchHover = async (body: CursorRequest): Promise<Hover | null> =>
  (await request("hover", body)).json() as Promise<Hover | null>;

export const fetchCompletions = async (body: CursorRequest): Promise<Completions> =>
  (await request("complete", body)).json() as Promise<Completions>;

export const sendRequest = async (
  files: readonly SourceFile[],
  form: RequestForm,
  signal: AbortSignal,
): Promise<RequestResult> => (await request("request", { files, form }, signal)).json() as Promise<RequestResult>;

export async function* evaluate(body: EvaluateRequest, signal: AbortSignal): AsyncGenerator<Update> {
  const reader = (await request("evaluate", body, signal)).body!.pipeThrough(new TextDecoderStream()).getReader();
  let pending = "";
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const lines = (pending + chunk.value).split("\n");
    pending = lines.pop()!;
    for (const line of lines) {
      signal.throwIfAborted();
      yield JSON.parse(line) as Update;
    }
  }
}
