/** The backends among which a route chooses, and their shares of its requests. */
import { type DecodedStep, decodeChain, decodeStep, parseStepFields } from "../../common/route-format.ts";
import type { RouteData, Step } from "./maps/route-data.ts";
import { stepFormat } from "./maps/step-descriptions.ts";

export interface Choice {
  /** The backend that has the pods. */
  readonly name: string;
  /** Its weight, if the route has several backends. */
  readonly percent?: number;
  readonly isCanary?: boolean;
  /** A header or cookie can select it, whatever its weight. */
  readonly isSelectable?: boolean;
  /** It gets no requests: it has no weight, or is a canary without endpoints. */
  readonly isUnused?: boolean;
}

type Fields = Readonly<Record<string, string | undefined>>;
type Share = readonly [backend: string, fraction: number];

const namesOf = (declaration: string | undefined): string[] => parseStepFields(declaration).map(({ name }) => name);

/** A step's own fields, and those of each of its weighted choices. */
export function readStep({ name, values }: DecodedStep): { own: Fields; choices: Fields[] } {
  const { fields, choice } = stepFormat(name);
  const names = namesOf(fields);
  const ofChoice = namesOf(choice);
  const read = (keys: string[], from: number): Fields =>
    Object.fromEntries(keys.map((key, index) => [key, values[from + index]]));
  const choices: Fields[] = [];
  for (let at = names.length - 1; ofChoice.length > 0 && at < values.length; at += ofChoice.length) {
    choices.push(read(ofChoice, at));
  }
  return { own: read(names, 0), choices };
}

/** The last step that sets the backend decides. */
function listShares(backend: string, steps: readonly DecodedStep[]): Share[] {
  const step = steps.findLast(({ name }) => name === "backend" || namesOf(stepFormat(name).choice).includes("weight"));
  if (step === undefined) return [[backend, 1]];
  const { own, choices } = readStep(step);
  if (step.name === "backend") return [[own["name"] ?? backend, 1]];
  return choices.flatMap((choice) =>
    listShares(choice["backend"] ?? backend, decodeChain(choice["steps"] ?? "")).map(([name, fraction]): Share => [
      name,
      (fraction * Number(choice["weight"])) / (Number(own["total"]) || 1),
    ]),
  );
}

export function listChoices(
  data: RouteData,
  backend: string,
  chain: readonly Step[],
  hasEndpoints: (backend: string) => boolean,
): Choice[] {
  const steps = chain.map(({ text }) => decodeStep(text));
  const fractions = new Map<string, number>();
  for (const [relay, fraction] of listShares(backend, steps)) {
    const name = data.podBackend(relay);
    fractions.set(name, (fractions.get(name) ?? 0) + fraction);
  }
  const canaryStep = steps.find(({ name }) => name === "canary");
  const fields = canaryStep && readStep(canaryStep).own;
  const canary = fields && data.podBackend(fields["backend"] ?? "");
  if (fields === undefined || canary === undefined || fractions.has(canary)) {
    return [...fractions].map(([name, fraction]) =>
      fractions.size === 1 ? { name } : { name, percent: 100 * fraction, isUnused: fraction === 0 },
    );
  }
  const weight = Math.min(1, Number(fields["weight"]) / Number(fields["total"]) || 0);
  const isSelectable = Boolean(fields["header"]) || Boolean(fields["cookie"]);
  const isReady = hasEndpoints(canary);
  const takesAll = isReady && weight === 1 && !isSelectable;
  const isUnused = !isReady || (weight === 0 && !isSelectable);
  return [
    ...[...fractions].map(([name, fraction]) => ({ name, percent: 100 * fraction * (1 - weight), isUnused: takesAll })),
    { name: canary, percent: 100 * weight, isCanary: true, isSelectable, isUnused },
  ];
}
