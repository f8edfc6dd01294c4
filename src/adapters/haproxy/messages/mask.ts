/**
 * Masks the input that a message repeats. Any argument of a rejected line can be a credential, and messages reach
 * Events, status, logs and pages. So a quoted word is shown only if it resembles an HAProxy keyword.
 */
import { editDistance } from "../../../common/spelling.ts";
import { findLocations, joinBlocks } from "../../../engine/plan/index.ts";
import type { PlanFile } from "../../../engine/plan/types.ts";
import { KEYWORDS } from "./keywords.generated.ts";
import { MASK } from "./secrets.ts";

/** An opening quote without its partner quotes the rest of the line. */
const QUOTED = /((?<!\w)'.*?(?:'(?!\w)|$)|".*?(?:"|$)|<.*?(?:>|$)|`.*?(?:`|$))/gm;
const QUOTED_WORD = /[^\s'"`<>()[\],]+/g;
/** Leaves out the punctuation that ends a sentence. */
const UNQUOTED_WORD = /[^\s()[\],=]*[^\s()[\],=.:;?!]/g;
/** After a syntax error, HAProxy prints the line without quotes, and a caret below it. */
const ECHOED_LINE = /\n\s*(\S*).*\n\s*\^$/gm;
/** One argument of a configuration line, with its quotes and escapes. */
const ARGUMENT = /(?:"(?:\\.|[^"\\])*"|'[^']*'|\\.|[^\s"'\\])+/g;

/** A word that may belong to HAProxy's own sentence: an ordinary word, an acronym or a small number. */
const PROSE = /^(?:[A-Za-z][a-z]*(?:['/-][a-z]+)*|[A-Z]{2,7}s?|\d{1,7}|IPv[46]|HAProxy|OpenSSL|X509|HTTP\/[\d.]+)$/;
/** Punctuation, or the name that replaced the value of an environment variable. */
const SYMBOL = /^(?:[^\p{L}\p{N}]{1,2}|\$\{\w+\})$/u;
/** Files in the usual folders of a pod. They may be missing from the plan, which is then the error. */
const USUAL_PATH = /^(?:[\w./-]*\/)?(?:haproxy\.cfg|(?:maps|certs|general|secrets)\/[\w.-]+)(?::\d+)?$/;
const SOCKET_ADDRESS = /^(?:\d+(?:\.\d+){3}|::):\d+$/;
/** Shorter words of a rejected line are too likely to occur in HAProxy's own sentence. */
const MIN_TRACKED_LENGTH = 4;

let keywords: ReadonlySet<string> | undefined;

function resemblesKeyword(word: string): boolean {
  keywords ??= new Set(KEYWORDS.trim().split(/\s/));
  if (keywords.has(word)) return true;
  // A misspelled keyword is shown too. A word with a digit or a capital is more likely a password, so it is not.
  if (!/^[a-z][a-z_.-]{3,63}$/.test(word)) return false;
  const maxEdits = word.length < 10 ? 1 : 2;
  return keywords
    .values()
    .some((each) => Math.abs(each.length - word.length) <= maxEdits && editDistance(word, each) <= maxEdits);
}

/**
 * Masks quoted words, and unquoted ones that do not look like prose. `inputLines` are the lines that the message is
 * about: their words are masked wherever they occur, because HAProxy does not quote all that it repeats.
 */
export function maskWords(
  message: string,
  isPublic: (word: string) => boolean,
  inputLines: readonly string[] = [],
): string {
  const isShown = (word: string): boolean => SYMBOL.test(word) || isPublic(word) || resemblesKeyword(word);
  let text = message.replaceAll(
    ECHOED_LINE,
    (_, first: string) => ` '${resemblesKeyword(first) ? first : MASK} ${MASK}'`,
  );
  // An argument with spaces or quotes is masked whole. Its quotes would end the quotation early.
  for (const argument of inputLines.flatMap((line) => line.match(ARGUMENT) ?? [])) {
    // Remove the quotes and escapes, because HAProxy repeats the parsed value.
    const value = argument.replaceAll(/"((?:\\.|[^"\\])*)"|'([^']*)'/g, "$1$2").replaceAll(/\\(.)/g, "$1");
    if (/[\s'"]/.test(value) && /\w/.test(value) && value.length >= MIN_TRACKED_LENGTH) {
      text = text.replaceAll(value, MASK);
    }
  }
  const input = [...inputLines, ...(text.match(QUOTED) ?? [])].flatMap((each) => each.match(QUOTED_WORD) ?? []);
  const inputWords = new Set(input.filter((word) => word.length >= MIN_TRACKED_LENGTH));
  const maskQuoted = (word: string): string => (isShown(word) ? word : MASK);
  const maskUnquoted = (word: string): string => (PROSE.test(word) && !inputWords.has(word) ? word : maskQuoted(word));
  // QUOTED has one capture group, so the parts at odd positions are the quotations.
  return text
    .split(QUOTED)
    .map((part, index) =>
      index % 2 === 1 ? part.replaceAll(QUOTED_WORD, maskQuoted) : part.replaceAll(UNQUOTED_WORD, maskUnquoted),
    )
    .join("");
}

/** Masks a message of HAProxy about these files. Their paths and line numbers stay, to locate the error. */
export function maskMessage(message: string, files: Iterable<PlanFile> = []): string {
  if (message === "") return message;
  const plan = { files: new Map(Array.from(files, (file) => [file.path, file])) };
  const located = findLocations(message, plan).filter(({ line }) => line !== undefined);
  const inputLines = [...Map.groupBy(located, ({ file }) => file)].flatMap(([file, locations]) => {
    const lines = joinBlocks(file.blocks).toString().split("\n");
    return locations.flatMap(({ line }) => lines[line! - 1] ?? []);
  });
  const isPath = (word: string): boolean => /^[\w./-]+(?::\d+)?$/.test(word) && findLocations(word, plan).length > 0;
  const isPublic = (word: string): boolean => USUAL_PATH.test(word) || SOCKET_ADDRESS.test(word) || isPath(word);
  return maskWords(message, isPublic, inputLines);
}
