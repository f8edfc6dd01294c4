/** Describes route actions (steps) for operators, from the step catalogs of the bundled libraries. */
import { globSync, readFileSync } from "node:fs";
import { packagePath } from "../../../common/package-path.ts";
import { parseYaml } from "../../../engine/manifest/index.ts";

type StepTrait =
  | "guard"
  | "check"
  | "skipsStreams"
  | "limit"
  | "callsService"
  | "redirects"
  | "alwaysAnswers"
  | "splitsTraffic"
  | "forPods"
  | "comparedByResult";

/** docs/reference/route-steps.md explains the properties. */
export interface StepEntry extends Readonly<Partial<Record<StepTrait, boolean>>> {
  readonly doc: string;
  readonly fields?: string;
  readonly choice?: string;
  readonly credential?: string;
  readonly corsHeaders?: string;
  readonly label?: string;
  /** Field names, separated by spaces. */
  readonly public?: string;
  /** `FIELD:DIRECTION` pairs, separated by spaces. */
  readonly looser?: string;
}

interface Catalog {
  readonly routeSteps: Readonly<Record<string, StepEntry>>;
  readonly routeMaps: string;
}

const LIBRARIES = "charts/haptic/charts/libraries";

let catalog: Catalog | undefined;

function readCatalogFile(path: string): Catalog {
  const [file] = parseYaml(readFileSync(packagePath(`${LIBRARIES}/${path}`), "utf8"));
  return (file as { templatingSettings: { extraContext: Catalog } }).templatingSettings.extraContext;
}

function readCatalog(): Catalog {
  if (catalog === undefined) {
    const base = readCatalogFile("base/route/step-catalog.yaml");
    const paths = globSync("{client-lists,traefik}/**/step-catalog.yaml", { cwd: packagePath(LIBRARIES) });
    const optional = paths.map(readCatalogFile);
    const steps = [base, ...optional].flatMap(({ routeSteps }) => Object.entries(routeSteps));
    catalog = { ...base, routeSteps: Object.fromEntries(steps) };
  }
  return catalog;
}

function findStep(name: string): StepEntry | undefined {
  const { routeSteps } = readCatalog();
  return Object.hasOwn(routeSteps, name) ? routeSteps[name] : undefined;
}

/** For a configuration without `extraContext.routeMaps`, such as one without the bundled libraries. */
export const bundledRouteMaps = (): string => readCatalog().routeMaps;

export const hasStepTrait = (name: string, trait: StepTrait | "credential"): boolean =>
  Boolean(findStep(name)?.[trait]);

/** The declarations of a step's fields, and of those that each of its choices has. */
export const stepFormat = (name: string): Pick<StepEntry, "fields" | "choice"> => findStep(name) ?? {};

export const stepDescription = (name: string): string | undefined => findStep(name)?.doc;

/** The step's short name on the debug web page. It defaults to the name, and is empty for an internal step. */
export const stepLabel = (name: string): string => findStep(name)?.label ?? name.replaceAll("_", " ");

/** The bundled step that a step of the user's is rated like, by the end of its name. */
const NAMESAKES = { _limit: "shared_rate_limit", _auth: "external_auth", jwt: "extended_jwt" };

/** For a step without `looser`: one from a cluster's older libraries, or a user's that predates the property. */
export function impliedLooser(name: string): string | undefined {
  const namesake = Object.entries(NAMESAKES).find(([suffix]) => name.endsWith(suffix))?.[1];
  return (findStep(name) ?? findStep(namesake ?? name))?.looser;
}

/** Whether a text field is safe to print. Only listed fields are, so a new step cannot leak a secret. */
export const isPublicField = (step: string, field: string): boolean =>
  findStep(step)?.public?.split(" ").includes(field) ?? false;
