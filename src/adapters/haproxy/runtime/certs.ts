/**
 * Updates certificates and CA files through the runtime API, in transactions. Content above the payload limit is split
 * across several commands of one transaction.
 */
import { pemBlocks, withoutEmptyLines } from "../../../engine/plan/index.ts";
import { LINE_LIMIT, type OpOutcome } from "./protocol.ts";
import type { RuntimeSession } from "./runtime.ts";

const done: OpOutcome = { ok: true, output: "" };
const superseded: OpOutcome = { ok: true, output: "superseded" };

/** `suffix` is appended to the certificate's name: `.key` sends the private key in a separate command. */
interface Payload {
  readonly suffix: "" | ".key";
  readonly text: string;
}

/** The payloads for a PEM bundle; undefined if it is too large, because a chain cannot be split. */
export function certificatePayloads(pem: Uint8Array): readonly Payload[] | undefined {
  const blocks = pemBlocks(pem);
  // Send content that is not PEM as it is, so that HAProxy reports the error.
  if (blocks.length === 0) {
    return fits([{ suffix: "", text: withoutEmptyLines(Buffer.from(pem).toString("utf8")) }] as const);
  }
  const whole = fits([{ suffix: "", text: blocks.map((block) => block.text).join("") }] as const);
  if (whole !== undefined) return whole;
  const isKey = ({ label }: { readonly label: string }): boolean => label.endsWith("PRIVATE KEY");
  const textOf = (wanted: boolean): string =>
    blocks
      .filter((block) => isKey(block) === wanted)
      .map((block) => block.text)
      .join("");
  return fits([
    { suffix: "", text: textOf(false) },
    { suffix: ".key", text: textOf(true) },
  ]);
}

/** Splits a CA file's certificates and CRLs into payloads; undefined if a single block is too large. */
export function caPayloads(pem: Uint8Array): readonly string[] | undefined {
  const payloads: string[] = [];
  for (const { text } of pemBlocks(pem)) {
    if (Buffer.byteLength(text) >= LINE_LIMIT) return undefined;
    const last = payloads.at(-1);
    if (last === undefined || Buffer.byteLength(last) + Buffer.byteLength(text) >= LINE_LIMIT) payloads.push(text);
    else payloads[payloads.length - 1] = last + text;
  }
  if (payloads.length > 0) return payloads;
  return fits([{ suffix: "", text: withoutEmptyLines(Buffer.from(pem).toString("utf8")) }])?.map(({ text }) => text);
}

function fits(payloads: readonly Payload[]): readonly Payload[] | undefined {
  return payloads.every(({ text }) => Buffer.byteLength(text) < LINE_LIMIT) ? payloads : undefined;
}

type Noun = "cert" | "ca-file";

interface Step {
  readonly command: string;
  readonly text: string;
}

/** HAProxy's replies when a store was created or already exists. */
const MADE: Readonly<Record<Noun, RegExp>> = {
  cert: /New empty certificate store|already exists/,
  "ca-file": /New CA file created|already exists/,
};

/**
 * Activates a PEM bundle under `name`. With `create`, the store is created first unless it exists. A failed transaction
 * is aborted, because the next update would otherwise continue it. The outcome never contains private keys.
 */
export async function setCertificate(
  session: RuntimeSession,
  name: string,
  pem: Uint8Array | undefined,
  create: boolean,
): Promise<OpOutcome> {
  if (pem === undefined) return superseded;
  const payloads = certificatePayloads(pem);
  if (payloads === undefined) {
    return { ok: false, output: `${name}: its chain is too large for the runtime CLI (${LINE_LIMIT} bytes)` };
  }
  const steps = payloads.map(({ suffix, text }) => ({ command: `set ssl cert ${name}${suffix}`, text }));
  return runTransaction(session, "cert", name, create, steps);
}

/** Activates a CA file under `name`, like `setCertificate`. The file may have any size. */
export async function setCaFile(
  session: RuntimeSession,
  name: string,
  pem: Uint8Array | undefined,
  create: boolean,
): Promise<OpOutcome> {
  if (pem === undefined) return superseded;
  const payloads = caPayloads(pem);
  if (payloads === undefined) {
    return { ok: false, output: `${name}: one of its blocks is too large for the runtime CLI (${LINE_LIMIT} bytes)` };
  }
  const steps = payloads.map((text, i) => ({ command: `${i === 0 ? "set" : "add"} ssl ca-file ${name}`, text }));
  return runTransaction(session, "ca-file", name, create, steps);
}

async function runTransaction(
  session: RuntimeSession,
  noun: Noun,
  name: string,
  create: boolean,
  steps: readonly Step[],
): Promise<OpOutcome> {
  if (create) {
    const made = await session.command(`new ssl ${noun} ${name}`);
    if (!MADE[noun].test(made.text)) return { ok: false, output: made.text };
  }
  const fail = async (output: string): Promise<OpOutcome> => {
    await session.command(`abort ssl ${noun} ${name}`);
    return { ok: false, output };
  };
  for (const { command, text } of steps) {
    const reply = await session.command(command, text);
    if (!/transaction (created|updated)/i.test(reply.text)) return fail(reply.text);
  }
  const commit = await session.command(`commit ssl ${noun} ${name}`);
  return commit.text.includes("Success!") ? done : fail(commit.text);
}

/**
 * Unloads a file that the configuration no longer uses. If it is still in use, it stays loaded; that is harmless and
 * counts as success.
 */
export async function unload(session: RuntimeSession, noun: Noun, name: string): Promise<OpOutcome> {
  const { text } = await session.command(`del ssl ${noun} ${name}`);
  // Match the quote before "deleted!", because the reply for a file in use ends in "can't be deleted!".
  if (/' deleted!/.test(text) || /doesn't exist/.test(text)) return done;
  return /in use/.test(text)
    ? { ok: true, output: "still in use: the next reload removes it" }
    : { ok: false, output: text };
}
