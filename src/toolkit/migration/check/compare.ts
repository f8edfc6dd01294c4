/** Replays the same requests against the old and the new proxy, and classifies the differences. */
import { mapConcurrently } from "../../../common/concurrency.ts";
import { UsageError } from "../../../common/errors.ts";
import { isExposed } from "../../comparison/index.ts";
import { VERDICTS } from "./findings.ts";
import type { Probe } from "./probes.ts";
import { type Address, assertReachable, type Outcome, replay, type Scheme } from "./replay.ts";
import type { Verdict } from "./types.ts";

interface Result extends Pick<Probe, "unreached"> {
  readonly verdict: Verdict;
  readonly object: string;
  readonly method: string;
  readonly url: string;
  readonly old: Outcome;
  readonly new: Outcome;
  /** The fields of the outcomes that differ. */
  readonly fields: readonly string[];
}

export interface Comparison {
  /** Sorted with the worst first. */
  readonly differences: readonly Result[];
  /** The number of requests with each verdict. */
  readonly summary: Readonly<Record<string, number>>;
}

interface Options {
  readonly concurrency: number;
  readonly onProgress?: (done: number, total: number) => void;
}

const SCHEMES: readonly Scheme[] = ["http", "https"];

const differingFields = (a: Outcome, b: Outcome): string[] =>
  Object.keys({ ...a, ...b }).filter((field) => a[field] !== b[field]);

function classify(before: Outcome, after: Outcome, url: string, fields: readonly string[]): Verdict {
  if (before.status === "timeout") return "unverified";
  if (isExposed(before, after, url)) return "exposed";
  if (/^[23]/.test(before.status) && !/^[23]/.test(after.status)) return "blocked";
  if (before.status.startsWith("4") && !/^[234]/.test(after.status)) return "blocked";
  if (before["certificate"]?.endsWith(", trusted") && fields.includes("certificate")) return "blocked";
  if (fields.length > 0) return "different";
  return /^[234]/.test(before.status) ? "same" : "unverified";
}

/**
 * Ignores fields that differ between two requests to the old proxy, such as the state or nonce of a sign-in redirect.
 */
function withoutVaryingFields(fields: readonly string[], first: Outcome, second: Outcome, after: Outcome): string[] {
  const stablePart = (text: string | undefined): string | undefined => text?.replace(/(\?|nonce).*/s, "");
  return fields.filter(
    (field) => first[field] === second[field] || stablePart(first[field]) !== stablePart(after[field]),
  );
}

async function compareOne(old: Address, next: Address, scheme: Scheme, probe: Probe): Promise<Result> {
  const url = `${scheme}://${probe.host}${probe.target}`;
  const [before, after] = await Promise.all([replay(old, scheme, probe), replay(next, scheme, probe)]);
  let fields = differingFields(before, after);
  if (fields.length > 0 && !fields.includes("status") && !probe.guardOnly) {
    fields = withoutVaryingFields(fields, before, await replay(old, scheme, probe), after);
  }
  const found = classify(before, after, url, fields);
  const { object, method, guardOnly, unreached } = probe;
  const result = { object, method, url, old: before, new: after, fields };
  if (unreached !== undefined) return { verdict: "unverified", ...result, unreached };
  return { verdict: guardOnly && found !== "exposed" ? "same" : found, ...result };
}

export async function compareProxies(
  old: Address,
  next: Address,
  probes: readonly Probe[],
  { concurrency, onProgress }: Options,
): Promise<Comparison> {
  const schemes = SCHEMES.filter((scheme) => old.ports[scheme] !== undefined && next.ports[scheme] !== undefined);
  if (schemes.length === 0) throw new UsageError("--compare: one address is only HTTP and the other only HTTPS");
  if (old.host === next.host && schemes.some((scheme) => old.ports[scheme] === next.ports[scheme])) {
    throw new UsageError("--compare: both addresses are the same", "Name the old proxy, then the new one.");
  }
  for (const scheme of schemes) for (const address of [old, next]) await assertReachable(address, scheme);

  const jobs = probes.flatMap((probe) => schemes.map((scheme) => ({ probe, scheme })));
  let done = 0;
  const results = await mapConcurrently(jobs, concurrency, async ({ probe, scheme }) => {
    const result = await compareOne(old, next, scheme, probe);
    onProgress?.(++done, jobs.length);
    return result;
  });
  return {
    differences: results
      .filter(({ verdict }) => verdict !== "same")
      .sort((a, b) => VERDICTS.indexOf(b.verdict) - VERDICTS.indexOf(a.verdict)),
    summary: Object.fromEntries(
      VERDICTS.filter((each) => each !== "lost").map((each) => [
        each,
        results.filter(({ verdict }) => verdict === each).length,
      ]),
    ),
  };
}
