/** One configuration, active or being tested, with its watches, stores and render cache. */
import { dataplaneOf, dataplaneTimings } from "../../engine/config/index.ts";
import type { Assembled } from "../../engine/config/index.ts";
import type { RenderPlan } from "../../engine/plan/types.ts";
import type { CheckPlan } from "../../engine/render/index.ts";
import type { RenderContext, RenderOutcome, RenderProfile, RenderService } from "../../engine/render/types.ts";
import { createStoreSet } from "../../engine/stores/index.ts";
import type { StoreSet } from "../../engine/stores/index.ts";
import type { AliasView, StoreSnapshot } from "../../engine/stores/types.ts";
import type { TemplateProblem } from "../../engine/templating/types.ts";
import { ValidatorSet } from "../../adapters/validation/index.ts";
import { AcceptedContent } from "../fetch/accepted-content.ts";
import type { HttpSources } from "../fetch/sources.ts";
import { AcceptedInputs } from "../isolation/accepted-inputs.ts";
import { createCatalog } from "../isolation/policy.ts";
import type { AddressListStore } from "../fetch/address-list-store.ts";
import type { QuarantineStore } from "../isolation/quarantine-store.ts";
import type { ApiResolver } from "../watch/api-resolver.ts";
import type { EffectiveConfig } from "./source.ts";
import type { PlanCache } from "../plans/plan-cache.ts";
import type { ResourceTyping } from "./resource-schemas.ts";
import type { PlanChecker } from "../validate/plan-checker.ts";
import type { WatchHealth } from "../../../machines/controller/watcher.ts";
import type { Clock } from "../../adapters/kube/index.ts";
import { UnconfirmedChanges } from "../watch/unconfirmed-changes.ts";
import {
  encodePositions,
  findAsNewAsPods,
  findLagging,
  type ReadPodPositions,
  type TermWatches,
} from "../watch/lagging-watches.ts";
import type { StaleScope } from "../watch/watch-record.ts";
import type { Acquired, WatchPool, WatchRequest } from "../watch/watch-pool.ts";
import { type DeployedStateSource, mentionsDeployedState } from "../plans/deployed-state.ts";
import type { PreviousMapSource } from "../plans/previous-maps.ts";
import { trialOf } from "../../common/trial.ts";
import type { KubeObject } from "../../engine/stores/types.ts";
import { PODS_ALIAS } from "../watch/watch-requests.ts";

export interface CompiledConfig {
  /** Absent when there are problems. */
  readonly service: RenderService | undefined;
  readonly problems: readonly TemplateProblem[];
  /** Whether each watched resource has a schema. Absent if no schemas were looked up. */
  readonly typings?: readonly ResourceTyping[];
  /** The running validation tests. Resolves with a description of the failures, if any. */
  readonly tests?: Promise<string | undefined>;
}

/**
 * Compiles every template and starts the tests, which `signal` stops. Template errors are returned as problems, never
 * thrown. Rejects when aborted. `isStartup` says that no configuration is active, so no deployment can be delayed.
 */
export type CompileConfig = (
  assembled: Assembled,
  signal: AbortSignal,
  isStartup: boolean,
) => CompiledConfig | Promise<CompiledConfig>;

export interface IterationDeps {
  readonly pool: WatchPool;
  readonly clock: Clock;
  readonly policyGraceMs?: number | undefined;
  readonly trialPod?: string | undefined;
  readonly resolver: ApiResolver;
  readonly namespace: string;
  /** Name of the configuration object, for messages. */
  readonly configName: string;
  readonly compile: CompileConfig;
  /** Called with the schema status of the watched resources, for each tested configuration. */
  readonly onTypings: (typings: readonly ResourceTyping[]) => void;
  readonly capabilities: () => Readonly<Record<string, boolean>>;
  readonly deployed: DeployedStateSource;
  readonly previousMaps: PreviousMapSource;
  readonly http: HttpSources;
  readonly planChecker: PlanChecker;
  readonly plans: PlanCache;
  readonly quarantineStore: QuarantineStore;
  readonly addressListStore: AddressListStore;
  /** Sends the plan that is being checked to empty pods. Never rejects. */
  readonly preload: (plan: RenderPlan, iteration: Iteration, checkEnded: AbortSignal) => Promise<void>;
}

/**
 * Every snapshot refers to the result, and plans and reports keep snapshots after their configuration is replaced.
 * Closures from the constructor of `Iteration` would therefore keep its templates and render state in memory.
 */
function trackChanges(
  config: EffectiveConfig,
  watches: readonly Acquired[],
  stores: StoreSet,
  uninstalled: readonly WatchRequest[],
  { pool, clock, policyGraceMs }: IterationDeps,
): UnconfirmedChanges {
  const { watchedResources } = config.assembled.spec;
  return new UnconfirmedChanges(watches, {
    snapshot: () => stores.snapshot(),
    uninstalled: uninstalled.map((request) => ({ request, reads: pool.readAbsent(request) })),
    clock,
    registry: pool.registry,
    hold: pool.changeHold,
    graceMs: policyGraceMs,
    attachesTo: (alias) => watchedResources?.[alias]?.attachesTo ?? [],
  });
}

export class Iteration {
  readonly config: EffectiveConfig;
  readonly agentPort: number;
  readonly service: RenderService;
  readonly inputs: AcceptedInputs;
  readonly changes: UnconfirmedChanges;
  readonly http: AcceptedContent;
  readonly validators: ValidatorSet;
  /** Validates a plan with the validator sidecars, then with HAProxy. */
  readonly check: CheckPlan;
  /** Like `check`, but HAProxy checks only the parts that changed. */
  readonly checkChange: CheckPlan;
  readonly #watches: readonly Acquired[];
  readonly #stores: StoreSet;
  readonly #pods: StoreSet;
  readonly #trialPod: string | undefined;
  readonly #deployed: DeployedStateSource | undefined;
  readonly #previousMaps: PreviousMapSource;
  #rendering: Promise<void> | undefined;
  #deployedState: RenderContext["deployed"];

  /** `uninstalled` are the kinds of policies that the resolved configuration leaves out. */
  constructor(
    config: EffectiveConfig,
    service: RenderService,
    watches: readonly Acquired[],
    deps: IterationDeps,
    uninstalled: readonly WatchRequest[],
  ) {
    this.config = config;
    this.agentPort = dataplaneOf(config.assembled.spec).port;
    this.service = service;
    this.#watches = watches;
    this.#trialPod = deps.trialPod;
    this.#deployed = mentionsDeployedState(config.assembled.spec) ? deps.deployed : undefined;
    this.#previousMaps = deps.previousMaps;
    const stores = watches.flatMap(({ watch: { value }, requests: streamRequests }) =>
      streamRequests.map((request) => [request.alias, value.store(request)] as const),
    );
    this.#stores = createStoreSet(stores.filter(([alias]) => alias !== PODS_ALIAS));
    this.#pods = createStoreSet(stores.filter(([alias]) => alias === PODS_ALIAS));
    this.changes = trackChanges(config, watches, this.#stores, uninstalled, deps);
    this.validators = new ValidatorSet(config.assembled.spec.validators ?? []);
    this.check = this.validators.before((plan, signal) => deps.planChecker.checkPlan(plan, signal));
    this.checkChange = this.validators.before((plan, signal) => deps.planChecker.checkChange(plan, signal));
    this.inputs = new AcceptedInputs({
      catalog: createCatalog(config.assembled.spec),
      service,
      check: this.checkChange,
      observe: () => ({
        snapshot: this.snapshot(),
        haproxyPods: this.pods(),
        capabilities: deps.capabilities(),
        renderMode: "reconcile",
        deployed: this.#deployedState,
        previousMaps: deps.previousMaps.get(),
        external: this.http.store.view(),
      }),
      beforeSearch: (signal) => this.http.revoke(signal),
    });
    this.http = new AcceptedContent({
      service,
      inputs: this.inputs,
      check: this.check,
      sources: deps.http,
      observed: () => this.snapshot(),
    });
  }

  /** Ids of the watches whose changes trigger a render. */
  get watchIds(): readonly string[] {
    return this.#watches.filter(({ watch }) => watch.value.alias !== PODS_ALIAS).map(({ watch }) => watch.value.id);
  }

  /** The state of each watch, by alias. */
  watchHealth(): ReadonlyMap<string, WatchHealth> {
    return new Map(
      this.#watches.flatMap(({ watch, requests }) => requests.map(({ alias }) => [alias, watch.value.health()])),
    );
  }

  /** Each namespace in which an alias may lack changes. "" stands for all. */
  staleScopes(): StaleScope[] {
    return this.#watches.flatMap(({ watch: { value: watch }, requests }) => {
      if (watch.health() !== "stale") return [];
      const { interrupted } = watch.reads;
      return requests.flatMap(({ alias, namespaces = [""] }) =>
        (interrupted.length > 0 ? interrupted : namespaces).map((namespace) => ({
          alias,
          namespace,
          isFailing: watch.isFailing(),
        })),
      );
    });
  }

  watchVersions(): ReadonlyMap<string, string> {
    return new Map(this.#watches.map(({ watch: { value } }) => [value.alias, value.position().version]));
  }

  watchPositions(): string {
    return encodePositions(this.#watches);
  }

  findLagging(term: TermWatches, readPodPositions: ReadPodPositions): Promise<string[]> {
    return findLagging(this.#watches, term, readPodPositions);
  }

  /** Of these stale aliases, those that need not stop a new leader. An edit that waits for a list of one still does. */
  findAsNewAsPods(aliases: readonly string[], readPodPositions: ReadPodPositions): Promise<string[]> {
    const candidates = this.#watches.filter(
      ({ watch, requests }) =>
        requests.some(({ alias }) => aliases.includes(alias)) && !this.changes.waitsFor(watch.value),
    );
    return findAsNewAsPods(candidates, readPodPositions);
  }

  get driftIntervalMs(): number {
    return dataplaneTimings(this.config.assembled.spec).driftPreventionInterval;
  }

  pods(): AliasView | undefined {
    return this.#pods.snapshot().alias(PODS_ALIAS);
  }

  /** The pods that this controller deploys to. Templates see a trial pod too, because it takes traffic. */
  ownPods(): readonly KubeObject[] | undefined {
    return this.pods()
      ?.list()
      .filter((pod) => trialOf(pod) === this.#trialPod);
  }

  snapshot(): StoreSnapshot {
    return this.changes.snapshot();
  }

  /** Refreshes `currentConfig` and `currentFiles`, if the templates use them. */
  async loadDeployedState(signal: AbortSignal): Promise<void> {
    this.#deployedState = await this.#deployed?.get(signal);
  }

  /** Renders one at a time, because an aborted render may still be finishing work that cannot be interrupted. */
  async render(signal: AbortSignal): Promise<RenderOutcome> {
    if (this.#deployed !== undefined) await this.loadDeployedState(signal);
    await this.#previousMaps.prepare(signal);
    while (this.#rendering !== undefined) await this.#rendering;
    signal.throwIfAborted();
    const { accepted } = this.http.store;
    const previousMaps = this.#previousMaps.get();
    const held = this.changes.inOrder((awaitPolicies) => this.inputs.render(signal, awaitPolicies), signal);
    const outcome = held.then((rendered) => {
      if (rendered.result === undefined) return rendered;
      this.changes.noteRendered(this.inputs.attempted!.snapshot);
      this.http.noteRendered(rendered.result, accepted);
      this.#previousMaps.noteRendered(rendered.result.plan, previousMaps);
      return rendered;
    });
    const end = (): void => {
      this.#rendering = undefined;
    };
    this.#rendering = outcome.then(end, end);
    return outcome;
  }

  /** Returns the template timings. The first call starts the measurement. */
  profile(): RenderProfile {
    return this.service.profile();
  }

  release(): void {
    this.changes.stop();
    this.http.close();
    this.validators.close();
    for (const { watch } of this.#watches) watch.release();
  }
}
