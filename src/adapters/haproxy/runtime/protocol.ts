/**
 * HAProxy's runtime API protocol on a persistent connection: safe arguments and reply framing. Source: HAProxy
 * management guide §9.3, tested on 3.0, 3.2 and 3.4.
 */
import { RuntimeTokenError } from "../../../common/errors.ts";
import { LINE_LIMIT } from "../../../engine/plan/index.ts";

export { LINE_LIMIT };

/**
 * Characters that could inject a command: white space and `;` end a word, a backslash escapes, `<<` starts a payload
 * and control characters end the line. Such a name is rejected, never rewritten.
 */
// oxlint-disable-next-line no-control-regex
const UNSAFE = /[\s;\\\u0000-\u001f\u007f]|<</;

/** Whether `text` can stand as one word of a command line. */
export function isWord(text: string | undefined): text is string {
  return text !== undefined && text !== "" && !UNSAFE.test(text);
}

/**
 * Returns `word` when it can stand as one word of a command line.
 * @throws RuntimeTokenError naming `what` otherwise.
 */
export function safeWord(what: string, word: string | undefined): string {
  if (word === undefined || word === "") throw new RuntimeTokenError(`${what} is empty`);
  if (UNSAFE.test(word)) {
    throw new RuntimeTokenError(`${what} ${JSON.stringify(word)} cannot be written on HAProxy's command line`);
  }
  return word;
}

/**
 * Returns `key` if it can start a payload line, where backslashes and semicolons have no special meaning.
 * @throws RuntimeTokenError for white space and control characters.
 */
export function safePayloadKey(key: string | undefined): string {
  // oxlint-disable-next-line no-control-regex
  if (key === undefined || key === "" || /[ \u0000-\u001f\u007f]/.test(key)) {
    throw new RuntimeTokenError(`key ${JSON.stringify(key)} cannot be written in a payload`);
  }
  return key;
}

/** Returns `text` when it can be one line of a payload: no line break, no control character but the tab. */
export function safePayloadText(what: string, text: string | undefined): string {
  if (text === undefined) throw new RuntimeTokenError(`${what} is missing`);
  // oxlint-disable-next-line no-control-regex
  if (/[\u0000-\u0008\u000a-\u001f\u007f]/.test(text)) {
    throw new RuntimeTokenError(`${what} holds a control character or a line break`);
  }
  return text;
}

/** One reply. `severity` is the syslog level from `set severity-output number`; 0–3 are failures. */
export interface RuntimeReply {
  readonly severity: number | undefined;
  readonly text: string;
}

/** The result of one operation, with HAProxy's output. */
export interface OpOutcome {
  readonly ok: boolean;
  readonly output: string;
}

export function isFailure(reply: RuntimeReply): boolean {
  return reply.severity !== undefined && reply.severity <= 3;
}

/**
 * Splits the stream into replies, each of which ends at the first empty line. HAProxy 3.0 has no silent interactive
 * mode, so its prompts are stripped: `> ` before each reply and `+ ` for each payload line.
 */
export class ReplyFramer {
  #rest = "";
  #lines: string[] = [];
  readonly #prompt: RegExp;

  /** `relayTo`: PID of the worker that a master socket relays to. The master's prompts name their target. */
  constructor(relayTo?: number) {
    this.#prompt =
      relayTo === undefined ? /^> / : new RegExp(`^(?:(?:master|${relayTo})(?:\\(\\w+\\))?(?:\\[\\w+\\])?> )+`);
  }

  /** Returns the replies that `chunk` completes, in order. */
  push(chunk: string): RuntimeReply[] {
    const replies: RuntimeReply[] = [];
    let text = this.#rest + chunk;
    for (;;) {
      if (this.#lines.length === 0) text = text.replace(this.#prompt, "").replace(/^(?:\+ )+/, "");
      const end = text.indexOf("\n");
      if (end < 0) break;
      const line = text.slice(0, end);
      text = text.slice(end + 1);
      if (line !== "") {
        this.#lines.push(line);
        continue;
      }
      replies.push(parseReply(this.#lines));
      this.#lines = [];
    }
    this.#rest = text;
    return replies;
  }
}

function parseReply(lines: readonly string[]): RuntimeReply {
  const text = lines.join("\n");
  const tag = /^\[(\d)\]: /.exec(text);
  return tag === null ? { severity: undefined, text } : { severity: Number(tag[1]), text: text.slice(tag[0].length) };
}

/**
 * Returns a synthetic error reply if a line or payload exceeds the limit; otherwise undefined. HAProxy would truncate
 * such input, or close the connection and fail the other commands in flight.
 */
export function tooLong(text: string): RuntimeReply | undefined {
  // UTF-8 needs at most three bytes per UTF-16 code unit.
  if (text.length * 3 < LINE_LIMIT) return undefined;
  const bytes = Buffer.byteLength(text);
  if (bytes < LINE_LIMIT) return undefined;
  return { severity: 3, text: `${bytes} bytes exceed the runtime API's limit (${LINE_LIMIT})` };
}

/** Joins commands by `;` into lines below the limit; one command that is longer stands alone. */
export function joinCommands(commands: readonly string[]): { line: string; count: number }[] {
  const lines: { line: string; count: number }[] = [];
  let current = "";
  let bytes = 0;
  let count = 0;
  for (const command of commands) {
    const size = Buffer.byteLength(command);
    if (count > 0 && bytes + 1 + size >= LINE_LIMIT) {
      lines.push({ line: current, count });
      bytes = 0;
      count = 0;
    }
    current = count === 0 ? command : `${current};${command}`;
    bytes += count === 0 ? size : size + 1;
    count += 1;
  }
  if (count > 0) lines.push({ line: current, count });
  return lines;
}
