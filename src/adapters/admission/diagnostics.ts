/** Decides how much of HAProxy's or a validator's message the author of an object may see. */
import { maskWords } from "../haproxy/index.ts";
import { findLocations } from "../../engine/plan/index.ts";
import type { Attribution, RenderTransaction } from "../../engine/render/types.ts";
import { isInNamespace, isSubject, type Proposal } from "./proposal.ts";

export interface Diagnostic {
  readonly text: string;
  /** For each place in the output that the text names, the template runs that wrote it. */
  readonly writers: readonly (readonly Attribution[])[];
}

/** Limits the messages that are traced to their templates, because locating a line costs a pass over its file. */
const MAX_DIAGNOSTICS = 16;
const PREFIX = /^(?:validator [\w-]+: )?/;

export function locateDiagnostics(messages: readonly string[], transaction: RenderTransaction): Diagnostic[] {
  const plan = transaction.outcome.result!.plan;
  return messages.slice(0, MAX_DIAGNOSTICS).map((text) => ({
    text,
    writers: findLocations(text, plan).map(({ file, line }) => transaction.locate(file.path, line)),
  }));
}

/**
 * Whether the text comes from the proposed object: the snippet that wrote it ran for that object, or ran for another
 * object in its namespace and read a value that the proposed object published.
 */
function isWrittenBy(proposal: Proposal, writer: Attribution): boolean {
  if (writer.source === undefined || !isInNamespace(proposal, writer.source)) return false;
  return isSubject(proposal, writer.source) || writer.publishers.some((key) => isSubject(proposal, key));
}

export const concerns = (proposal: Proposal, { writers }: Diagnostic): boolean =>
  writers.flat().some((writer) => isWrittenBy(proposal, writer));

export const concernsNoObject = ({ writers }: Diagnostic): boolean =>
  writers.flat().every(({ source }) => source === undefined);

/**
 * Returns the message to show to the client. HAProxy's messages arrive masked but for paths and addresses, and those of
 * validators arrive whole. Unless a message concerns only lines that the proposed object wrote, all names and values
 * that do not occur in that object are masked.
 */
export function disclose(proposal: Proposal, { text, writers }: Diagnostic): string {
  const message = text.replace(/^\[ALERT\] (?:config ?: )?(?:(?:parsing )?\[[^\]]*\] ?: )?/, "HAProxy: ");
  const isOwn =
    writers.length > 0 && writers.every((runs) => runs.length > 0 && runs.every((run) => isWrittenBy(proposal, run)));
  // A line can make HAProxy load any file, which the alert then names.
  if (isOwn && !(text.startsWith("[ALERT]") && /file|lua/i.test(message))) return message;
  const known = new Set(wordsOf(JSON.stringify(proposal.request.object).replace(/\\[nrt]/g, " ")));
  const [prefix] = PREFIX.exec(message)!;
  // Further lines may repeat other objects' configuration without quotes.
  const [firstLine = ""] = message.slice(prefix.length).split("\n");
  return prefix + maskWords(firstLine, (data) => wordsOf(data).every((word) => known.has(word)));
}

const wordsOf = (text: string): string[] => text.toLowerCase().match(/[\p{L}\p{N}]+/gu) ?? [];
