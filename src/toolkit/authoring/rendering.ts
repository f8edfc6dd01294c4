/** Loads and renders edited files, with the same code and limits as the commands. It runs and fetches nothing. */
import { PODS_ALIAS } from "../../engine/config/index.ts";
import { capabilitiesOf } from "../../adapters/haproxy/index.ts";
import { compile } from "../input/compile.ts";
import type { Loaded } from "../input/loading.ts";
import { ofTemplate, type ReportedProblem } from "../input/problems.ts";
import { loadStores } from "../input/resources.ts";
import type { RenderContext, RenderOutcome, RenderProgram, RenderService } from "../../engine/render/index.ts";
import type { CompileCache } from "../../engine/templating/index.ts";
import { findMisspellings } from "./misspellings.ts";
import { mockSources } from "../../adapters/validation/index.ts";
import { toProblem } from "./problems.ts";
import type { Problem, SourceFile } from "./types.ts";

export interface Rendering {
  readonly loaded: Loaded;
  readonly program: RenderProgram;
  readonly service: RenderService;
  readonly context: RenderContext;
  readonly outcome: RenderOutcome;
  readonly warnings: readonly ReportedProblem[];
  readonly notes: readonly string[];
}

interface RenderOptions {
  readonly cache: CompileCache;
  /** Default: 3.4. */
  readonly haproxyVersion?: string;
  /** The build features of that HAProxy, if they are known. */
  readonly haproxyFeatures?: readonly string[] | undefined;
}

/** Throws InputError if the templates do not compile, or if a resource is invalid. */
export async function renderLoaded(loaded: Loaded, options: RenderOptions, signal: AbortSignal): Promise<Rendering> {
  const { cache, haproxyVersion = "3.4" } = options;
  const program = await compile(loaded, { cache });
  const { stores, notes, warnings } = loadStores(loaded);
  const snapshot = stores.snapshot();
  const allNotes = [...notes];
  const context: RenderContext = {
    snapshot,
    haproxyPods: snapshot.alias(PODS_ALIAS),
    capabilities: capabilitiesOf(haproxyVersion, options.haproxyFeatures),
    renderMode: "reconcile",
    external: mockSources(loaded.merged, [], (note) => allNotes.push(note)),
  };
  const service = program.createService();
  const outcome = await service.render(context, signal);
  const allWarnings = [...warnings, ...program.warnings.map(ofTemplate)];
  return { loaded, program, service, context, outcome, notes: allNotes, warnings: allWarnings };
}

export function listProblems({ loaded, outcome, warnings }: Rendering, files: readonly SourceFile[]): Problem[] {
  const errors = [
    ...outcome.problems.map(ofTemplate),
    ...outcome.isolated.map(({ source, id, problem }) => ({
      ...ofTemplate(problem),
      text: `not rendered: ${source} ${id}\n${problem.text}`,
    })),
  ];
  return [
    ...errors.map((each) => toProblem(each, "error", files)),
    ...warnings.map((each) => toProblem(each, "warning", files)),
    ...files.flatMap((file) => findMisspellings(file, loaded)),
  ];
}
