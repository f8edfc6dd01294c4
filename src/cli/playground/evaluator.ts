/**
 * Renders, compares, checks and tests the playground's files, with the same code and limits as the other commands.
 *
 * The baseline is the version of the files that the user has marked as deployed. Comparing its render with the current
 * one shows whether the edit would reload HAProxy.
 */
import { hash } from "node:crypto";
import { LRUCache } from "lru-cache";
import { agentOpsForVersion } from "../../agent/index.ts";
import { assertCausedByInput, problemsOf, type Rendering, renderLoaded } from "../../toolkit/authoring/index.ts";
import { loadWithDefaults } from "../../toolkit/input/default-libraries.ts";
import { ConfigError, UsageError } from "../../common/errors.ts";
import { parseObjects } from "../../engine/config/index.ts";
import { MAX_OPS } from "../../controller/index.ts";
import { renderForRequests } from "../../toolkit/deployment/index.ts";
import { evaluateRequests } from "../../diagnosis/requests/index.ts";
import { type Checker, createChecker, createSpawner, type LocatedHaproxy } from "../../adapters/haproxy/index.ts";
import { diffPlans, type RenderPlan } from "../../engine/plan/index.ts";
import { type ExplainedFile, traceOrigins } from "../../engine/render/index.ts";
import { openCompileCache } from "../../engine/templating/index.ts";
import { listTests, mockSources, runSuite } from "../../adapters/validation/index.ts";
import { diffText } from "../diff/report.ts";
import { compile } from "../../toolkit/input/compile.ts";
import type { ClusterModel } from "../../toolkit/input/model/cluster-model.ts";
import type { Loaded } from "../../toolkit/input/loading.ts";
import { AssumedCluster } from "./cluster.ts";
import type { EvaluateRequest, TestReport, Update } from "./protocol.ts";
import type { FormSubject } from "./offered-test.ts";
import {
  describeRendering,
  describeTest,
  type Files,
  isShown,
  listFailures,
  listSources,
  locateRejection,
  locateWarnings,
} from "./updates.ts";
import { describeSuite } from "../validate/run-tests.ts";

interface EvaluatorOptions {
  readonly bundled: readonly string[];
  readonly schemaDirs: readonly string[];
  readonly haproxy: LocatedHaproxy | undefined;
}

const keyOf = (value: unknown): string => hash("sha256", JSON.stringify(value));
const planKeyOf = (files: Files, { objects }: ClusterModel): string => keyOf([files, objects]);

export class Evaluator {
  readonly #options: EvaluatorOptions;
  readonly #version: string;
  readonly #spawner = createSpawner();
  readonly #checker: Checker | undefined;
  readonly #cache = openCompileCache({ readOnly: true });
  readonly #cluster = new AssumedCluster();
  /** By the baseline and its assumed objects. The plan is undefined if they do not render. */
  readonly #baselinePlans = new LRUCache<string, { readonly plan: RenderPlan | undefined }>({ max: 4 });
  /** The last baseline that loaded, with the hash of its files. */
  #baseline: { readonly key: string; readonly loaded: Loaded } | undefined;
  #lastLoaded: Loaded | undefined;

  constructor(options: EvaluatorOptions) {
    this.#options = options;
    this.#version = options.haproxy?.version ?? "3.4";
    this.#checker = options.haproxy && createChecker({ binary: options.haproxy.path, spawner: this.#spawner });
  }

  /** Yields an update after each step, and ends early if the files do not render. */
  async *evaluate(request: EvaluateRequest, signal: AbortSignal): AsyncGenerator<Update> {
    const { files, baseline, withBundledTests } = request;
    // oxlint-disable-next-line haptic/no-ambient-time -- the assumed certificates must be valid today
    const now = Date.now();
    let loaded: Loaded;
    let model: ClusterModel;
    let rendering: Rendering;
    try {
      loaded = this.#load(files);
      model = await this.#cluster.model(loaded, now);
      rendering = await this.#render(model, signal);
    } catch (error) {
      return yield { type: "rendered", events: [], notes: [], problems: problemsOf(error, files) };
    }
    this.#lastLoaded = rendering.loaded;
    yield describeRendering(rendering, model, files);
    const plan = rendering.outcome.result?.plan;
    if (plan === undefined) return;
    const isDeployed = keyOf(files) === keyOf(baseline);
    if (isDeployed) {
      this.#baseline = { key: keyOf(files), loaded };
      this.#baselinePlans.set(planKeyOf(files, model), { plan });
    }
    yield this.#compare(plan, isDeployed ? plan : await this.#renderBaseline(baseline, now, signal));
    const planFiles = [...plan.files.values()];
    const explained = await traceOrigins(planFiles, rendering.program, rendering.context, { signal });
    const shown = explained.filter(({ path }) => isShown(plan.files.get(path)!));
    yield { type: "traced", sources: listSources(shown, files) };
    yield await this.#check(plan, explained, files, signal);
    yield await this.#test(rendering, files, withBundledTests, signal);
  }

  /** Renders with a fixed clock, to send a request. Throws UsageError. */
  async renderAt(files: Files, now: number, signal: AbortSignal): Promise<FormSubject> {
    const { haproxy } = this.#options;
    if (haproxy === undefined) throw new UsageError("HAProxy is not installed");
    try {
      const { loaded, stores, assumed } = await this.#cluster.model(this.#load(files), now);
      const program = await compile(loaded, { cache: this.#cache });
      const external = mockSources(loaded.merged);
      const subject = await renderForRequests(
        { loaded, stores, haproxy, now, external, service: program.createService() },
        signal,
      );
      const suite = { spec: loaded.spec, schemas: loaded.schemas, program, haproxy, evaluateRequests, signal };
      return { ...subject, assumed, loaded, suite, files };
    } catch (error) {
      if (error instanceof ConfigError) throw new UsageError(error.message);
      assertCausedByInput(error);
      throw new UsageError("the files do not render; see Problems");
    }
  }

  /** The configuration in these files, or the last one that loaded. */
  loadLeniently(files: Files): Loaded | undefined {
    try {
      this.#lastLoaded = this.#load(files);
    } catch (error) {
      assertCausedByInput(error);
    }
    return this.#lastLoaded;
  }

  async close(): Promise<void> {
    await this.#checker?.close();
    await this.#spawner.close();
  }

  #load(files: Files): Loaded {
    const parsed = files.map(({ name, text }) => parseObjects(text, name));
    const objects = parsed.flatMap((each) => each.objects);
    const problems = parsed.flatMap((each) => each.problems);
    const notes = parsed.flatMap((each) => each.notes);
    const { bundled, schemaDirs } = this.#options;
    return loadWithDefaults({ objects, problems, notes }, files[0]?.name ?? "the playground", { schemaDirs, bundled });
  }

  #render({ loaded }: ClusterModel, signal: AbortSignal): Promise<Rendering> {
    const haproxyFeatures = this.#options.haproxy?.features;
    return renderLoaded(loaded, { cache: this.#cache, haproxyVersion: this.#version, haproxyFeatures }, signal);
  }

  /** Undefined if the baseline does not load or render. */
  async #renderBaseline(baseline: Files, now: number, signal: AbortSignal): Promise<RenderPlan | undefined> {
    try {
      const key = keyOf(baseline);
      if (this.#baseline?.key !== key) this.#baseline = { key, loaded: this.#load(baseline) };
      const model = await this.#cluster.model(this.#baseline.loaded, now);
      const planKey = planKeyOf(baseline, model);
      if (!this.#baselinePlans.has(planKey)) {
        const rendering = await this.#render(model, signal).catch(assertCausedByInput);
        this.#baselinePlans.set(planKey, { plan: rendering?.outcome.result?.plan });
      }
      return this.#baselinePlans.get(planKey)!.plan;
    } catch (error) {
      assertCausedByInput(error);
      return undefined;
    }
  }

  #compare(plan: RenderPlan, before: RenderPlan | undefined): Update {
    if (before === undefined) {
      const details = "The deployed version does not render. Mark this one as deployed.";
      return { type: "compared", verdict: "unknown", details };
    }
    const haproxy = this.#version;
    const agentOps = new Set(agentOpsForVersion(haproxy));
    const diff = diffPlans(plan, before, { haproxyVersion: haproxy, agentOps, maxOps: MAX_OPS });
    return { type: "compared", verdict: diff.verdict, details: diffText([{ haproxy, diff }]) };
  }

  async #check(plan: RenderPlan, explained: ExplainedFile[], files: Files, signal: AbortSignal): Promise<Update> {
    const checker = this.#checker;
    if (checker === undefined) {
      return { type: "checked", version: "", message: "HAProxy is not installed.", problems: [] };
    }
    const verdict = await checker.check(plan.files.values(), signal);
    const { accepted } = verdict;
    const message = verdict.unmasked();
    const problems = (accepted ? locateWarnings : locateRejection)(message, explained, files);
    return { type: "checked", accepted, version: this.#version, message, problems };
  }

  async #test(rendering: Rendering, files: Files, withBundledTests: boolean, signal: AbortSignal): Promise<Update> {
    const { loaded, program } = rendering;
    const { haproxy } = this.#options;
    const { spec, isolatedTests: bundledTests } = loaded.merged;
    const names = listTests(spec).filter((name) => withBundledTests || !bundledTests.names.includes(name));
    if (haproxy === undefined) {
      const tests = names.map((name): TestReport => ({ name, state: "skipped", details: "HAProxy is not installed." }));
      return { type: "tested", tests, problems: [] };
    }
    const { tests } = await runSuite({ ...describeSuite(loaded), program, haproxy, names, signal, workers: 2 });
    const problems = tests.flatMap((test) => listFailures(test, files));
    return { type: "tested", tests: tests.map(describeTest), problems };
  }
}
