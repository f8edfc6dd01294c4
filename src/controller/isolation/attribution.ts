/** Leads from HAProxy's alerts to the objects behind them, without further checks. */
import { findLocations, type Location, splitDiagnostics } from "../../plan/index.ts";
import type { PlanFile, RenderPlan } from "../../plan/types.ts";
import type { ObjectKey, StoreSnapshot } from "../../stores/types.ts";
import { bySeniority, exclude } from "./inputs.ts";
import type { Input, InputCatalog } from "./inputs.ts";
import { bisect } from "./trials.ts";
import type { Failure, Trials } from "./trials.ts";

export interface Rejection {
  readonly input: Input;
  readonly reason: Failure["reason"] | "TemplateFailed";
  readonly message: string;
  /** Objects whose change may make it valid: those it read, and those it conflicts with. */
  readonly related: readonly ObjectKey[];
}

export interface AttributionScope {
  readonly catalog: InputCatalog;
  readonly trials: Trials;
  /** The inputs that failed. */
  readonly snapshot: StoreSnapshot;
  /** Those of them that are not validated yet, by key. */
  readonly changes: ReadonlyMap<string, Input>;
}

/** Up to this many suspects are rendered one by one; more are bisected. */
const FEW = 8;

/** At most one suspect per alert. A trial without them has to confirm it. */
export async function attribute(
  { reason, message, transaction }: Failure,
  scope: AttributionScope,
): Promise<Rejection[]> {
  const plan = transaction.outcome.result?.plan;
  if (plan === undefined) return [];
  const found = new Map<string, Rejection>();
  const seenFiles = new Set<PlanFile>();
  for (const alert of splitDiagnostics(message)) {
    const locations = findLocations(alert, plan);
    const pem = locations.find(({ file }) => file.kind === "cert" || file.kind === "ca")?.file;
    if (pem !== undefined && seenFiles.has(pem)) continue;
    const origins =
      pem === undefined
        ? locations.flatMap(({ file, line }) => (line === undefined ? [] : transaction.locate(file.path, line)))
        : transaction.locate(pem.path);
    const sources = origins.flatMap(({ source }) => source ?? []);
    const reads = origins.flatMap((origin) => origin.reads);
    const changed = (keys: readonly ObjectKey[]): Input[] => [
      ...new Set(keys.flatMap((key) => scope.changes.get(scope.catalog.key(key)) ?? [])),
    ];
    let input: Input | undefined;
    if (pem === undefined) {
      const others = origins.flatMap((origin) =>
        origin.source === undefined ? [] : [...origin.publishers, ...origin.reads],
      );
      input = findAuthor(alert, locations, changed(sources).sort(bySeniority).at(-1), changed(others));
    } else {
      seenFiles.add(pem);
      input = await findSupplier(pem, plan, [...reads, ...sources], scope);
    }
    if (input !== undefined && !found.has(input.key))
      found.set(input.key, { input, reason, message: alert, related: sources });
  }
  return [...found.values()];
}

function lineText({ file, line }: Location): string {
  let remaining = line ?? 0;
  for (const { bytes } of remaining > 0 ? file.blocks : []) {
    // Blocks end at line ends.
    const lines = Buffer.from(bytes).toString().replace(/\n$/, "").split("\n");
    if (remaining <= lines.length) return lines[remaining - 1]!;
    remaining -= lines.length;
  }
  return "";
}

/**
 * A snippet can write text that another object published or that it read. The author is the object that contains most of the rejected
 * line, above all the words that HAProxy quotes; without such evidence it is the snippet's source.
 */
function findAuthor(
  alert: string,
  locations: readonly Location[],
  source: Input | undefined,
  others: readonly Input[],
): Input | undefined {
  const suspects = source === undefined ? others : [source, ...others];
  if (suspects.length <= 1) return suspects[0];
  const words = locations.flatMap((location) => lineText(location).split(/\s+/));
  let best = { input: source, score: 0 };
  for (const input of suspects) {
    const text = JSON.stringify(input.object);
    const matches = words.filter((word) => text.includes(JSON.stringify(word).slice(1, -1)));
    const score = matches.reduce((sum, word) => sum + word.length * (alert.includes(`'${word}'`) ? 100 : 1), 0);
    if (score > best.score) best = { input, score };
  }
  return best.input;
}

const sizeWithout = (plan: RenderPlan, path: string): number =>
  [...plan.files.values()].reduce((sum, file) => sum + (file.path === path ? 0 : file.size), 0);

/**
 * The object that holds a bad certificate, rather than the route that names it: of the objects whose exclusion removes the file, the one
 * that disturbs the rest of the output least. It need not be among the changes, as it was harmless while nothing used it.
 */
async function findSupplier(
  file: PlanFile,
  plan: RenderPlan,
  keys: readonly ObjectKey[],
  { catalog, trials, snapshot, changes }: AttributionScope,
): Promise<Input | undefined> {
  const renderWithout = async (inputs: readonly Input[]): Promise<RenderPlan | undefined> =>
    (await trials.render(exclude(snapshot, inputs))).outcome.result?.plan;
  const hasFile = (other: RenderPlan | undefined): boolean => other?.files.get(file.path)?.digest === file.digest;
  const all = keys.flatMap((key) => catalog.input(key, snapshot) ?? []).sort(bySeniority);
  const suspects =
    all.length <= FEW
      ? all
      : [all[await bisect(all.length, async (count) => hasFile(await renderWithout(all.slice(count))))]!];
  const size = sizeWithout(plan, file.path);
  let best: { input: Input; impact: number } | undefined;
  // An earlier revision comes first, so that it wins a tie against absence.
  for (const input of [...suspects.flatMap(({ key }) => changes.get(key) ?? []), ...suspects]) {
    const other = await renderWithout([input]);
    if (other === undefined || hasFile(other)) continue;
    const impact = Math.abs(sizeWithout(other, file.path) - size);
    if (best === undefined || impact < best.impact) best = { input, impact };
  }
  return best?.input;
}
