/** State that lives as long as the process and is shared by the controller's components. */
import { jitteredBackoff } from "../common/backoff.ts";
import type { PodRef } from "../../machines/controller/events.ts";
import { plansInUse } from "../../machines/controller/plans/queries.ts";
import { EMPTY_PLAN_STATE, type PlanState } from "../../machines/controller/plans/state.ts";
import { capabilitiesOf, lowestVersion } from "../adapters/haproxy/index.ts";
import { FaultRegistry } from "../adapters/observe/index.ts";
import type { HAProxyTemplateConfigSpec } from "../engine/config/index.ts";
import { withTimings } from "./deploy/agents/timings.ts";
import { type BackgroundGate, createBackgroundGate } from "./actors/background-gate.ts";
import { Bus } from "./actors/bus.ts";
import { ApiResolver } from "./watch/api-resolver.ts";
import { ConfigWarnings } from "./config/warnings.ts";
import { ConfigSource, type LoadedConfig } from "./config/source.ts";
import { AddressListStore } from "./fetch/address-list-store.ts";
import { HttpSources } from "./fetch/sources.ts";
import { QuarantineStore } from "./isolation/quarantine-store.ts";
import { LeaseLock } from "./leader/election.ts";
import { IterationManager } from "./config/iteration-manager.ts";
import { livePanels } from "./observe/live-panels.ts";
import { ControllerObserver } from "./observe/observer.ts";
import { PlanCache } from "./plans/plan-cache.ts";
import { PodSessions } from "./deploy/pod-sessions.ts";
import { Preloader } from "./deploy/preloader.ts";
import { API_VERSION } from "./ports.ts";
import type { ControllerPorts, Log } from "./ports.ts";
import { createPublisher } from "./report/status/publication.ts";
import { isPublished } from "./report/status/published-faults.ts";
import { FaultReporter } from "./faults/fault-reporter.ts";
import { RunningActors } from "./actors/actor-registry.ts";
import { ServerStates } from "./report/traffic/server-states.ts";
import { Term } from "./leader/term.ts";
import { PlanChecker } from "./validate/plan-checker.ts";
import { WatchPool } from "./watch/watch-pool.ts";
import { usedVersions } from "./watch/watch-record.ts";
import type { Publisher } from "../adapters/publish/index.ts";
import { DeployedStateSource } from "./plans/deployed-state.ts";
import { PreviousMapSource } from "./plans/previous-maps.ts";
import type { ApplyRecord } from "./plans/apply-record.ts";
import { PODS_ALIAS } from "./watch/watch-requests.ts";

export interface ControllerServices {
  readonly ports: ControllerPorts;
  readonly bus: Bus;
  readonly actors: RunningActors;
  readonly background: BackgroundGate;
  readonly faults: FaultRegistry;
  readonly faultReporter: FaultReporter;
  readonly configWarnings: ConfigWarnings;
  readonly source: ConfigSource;
  readonly pool: WatchPool;
  readonly resolver: ApiResolver;
  readonly http: HttpSources;
  readonly iterations: IterationManager;
  readonly previousMaps: PreviousMapSource;
  readonly plans: PlanCache;
  /** Returns the state of the plan store. It is empty while this replica does not lead. */
  readonly planState: () => PlanState;
  readonly planChecker: PlanChecker;
  readonly quarantineStore: QuarantineStore;
  readonly addressListStore: AddressListStore;
  readonly term: Term;
  readonly lease: LeaseLock;
  readonly sessions: PodSessions;
  readonly preloader: Preloader;
  readonly serverStates: ServerStates;
  readonly publishing: Publisher;
  readonly observation: ControllerObserver;
  readonly listPods: () => void;
  readonly backoffMs: (attempt: number) => number;
}

export function createServices(ports: ControllerPorts): ControllerServices {
  const { kube, namespace, configName, clock, log } = ports;
  const faults = createFaultRegistry(ports, () => bus.publish({ type: "FAULTS.CHANGED" }));
  // Resolve a component's crash fault once it runs again.
  const actors = new RunningActors((name) => {
    faults.state(`component:${name}`, []);
  });
  const bus = new Bus({
    now: () => clock.now(),
    onFailure: (subscriber, event, error) => {
      log.error({ subscriber, event: event.type, err: error }, "A bus subscriber failed");
    },
  });
  const source = createConfigSource(ports, faults, (loaded) => configWarnings.noteLoaded(loaded));
  const planState = (): PlanState => (actors.context("planStore") as PlanState | undefined) ?? EMPTY_PLAN_STATE;
  const faultReporter = new FaultReporter({
    planState,
    faults,
    configName: `HAProxyTemplateConfig ${namespace}/${configName}`,
    subject: () => ({
      apiVersion: API_VERSION,
      kind: "HAProxyTemplateConfig",
      namespace,
      name: configName,
      uid: source.config?.metadata.uid ?? "",
    }),
    observedGeneration: () => source.config?.status?.observedGeneration,
    isWatched: (watch) => pool.holds(watch),
  });
  const configWarnings: ConfigWarnings = new ConfigWarnings(log, faultReporter);
  const http = new HttpSources(
    () => clock.now(),
    ports.httpAllowList,
    ports.wallClock,
    (signal) => ports.kube.serviceAccountKeys(signal),
  );
  const plans = new PlanCache();
  const background = createBackgroundGate(ports.pause, bus, actors);
  const planChecker = new PlanChecker({ ...ports, pauseBackground: background.pause }, (planId, { passed, tookMs }) => {
    faultReporter.noteCheck(passed);
    observation.checked(tookMs);
    log.info(
      { event: "check.completed", plan: planId.slice(0, 12), passed, ms: Math.round(tookMs) },
      "HAProxy check completed",
    );
  });
  bus.subscribe("fullChecker", ["POD.FAILED"], ({ cause }) => {
    if (cause === "configRejected") planChecker.full.noteRejectedReload();
  });
  const pool: WatchPool = new WatchPool({
    kube,
    bus,
    registry: actors,
    clock,
    pause: ports.pause,
    isDiscovered: (resource, signal) => resolver.isDiscovered(resource, signal),
    onUnreadable: (...report) => faultReporter.noteUnreadable(...report),
  });
  const resolver: ApiResolver = new ApiResolver(
    kube,
    async (signal) =>
      iterations.serving === undefined
        ? (await quarantineStore.read(signal)).watches?.versions
        : usedVersions(iterations.serving),
    ({ absent, problems }) => {
      faultReporter.noteMissingKinds(problems);
      pool.setAbsent(absent);
    },
  );
  const quarantineStore = new QuarantineStore(ports);
  const addressListStore = new AddressListStore(ports);
  const term = new Term();
  const lease: LeaseLock = new LeaseLock(ports, term, () => iterations.serving);
  const preloader = new Preloader(ports);
  const sessions = new PodSessions({
    connect: withTimings(
      ports.connect,
      (): HAProxyTemplateConfigSpec => iterations.serving?.config.assembled.spec ?? {},
      clock,
    ),
    plans,
    epoch: () => term.epoch,
    seq: () => term.seq,
    inputVersions: (): string | undefined => iterations.serving?.watchPositions(),
    now: () => clock.now(),
    pause: ports.pause,
    pauseBackground: background.pause,
    preloadAt: (address) => preloader.runningAt(address),
    onApply: (record) => {
      faultReporter.noteApply(record);
      publishing.noteApply(record);
      if (record.isOwn === true) observation.reloadedItself(record.pod);
      else observation.applied(record);
      logApply(log, record);
    },
  });
  let pods: readonly PodRef[] = [];
  const capabilitiesNow = (): Readonly<Record<string, boolean>> =>
    capabilitiesOf(
      lowestVersion(pods.map((pod) => pod.version).filter((version) => version !== "")) ?? ports.haproxyVersion,
      ports.haproxyFeatures,
    );
  let capabilities = capabilitiesNow();
  const previousMaps = new PreviousMapSource(ports);
  const iterations = new IterationManager(
    source,
    {
      pool,
      clock,
      resolver,
      namespace,
      configName,
      compile: ports.compile,
      policyGraceMs: ports.policyGraceMs,
      trialPod: ports.trialPod,
      onTypings: (typings) => {
        configWarnings.noteTypings(typings);
      },
      capabilities: () => capabilities,
      deployed: new DeployedStateSource(ports, plans, planState, term),
      previousMaps,
      http,
      planChecker,
      plans,
      quarantineStore,
      addressListStore,
      preload: (plan, iteration, checkEnded) => preloader.preload(plan, iteration, checkEnded),
    },
    ports.agentPort,
  );
  const serverStates = new ServerStates(ports.connect, () => ports.clock.now());
  const publishing = createPublisher(
    { ports, source, iterations, sessions, serverStates, faults, plans, planState, pause: background.pause },
    bus,
  );
  const listPods = (): void => {
    const candidates = iterations.candidates();
    if (candidates !== undefined) bus.publish({ type: "PODS.LISTED", candidates });
  };

  const observation = new ControllerObserver(
    {
      ports,
      actors,
      about: () => ({
        identity: ports.identity,
        namespace,
        config: configName,
        haproxy: ports.haproxyVersion,
        version: ports.version ?? "",
      }),
      ...livePanels({
        actors,
        faults,
        faultReporter,
        iterations,
        sessions,
        term,
        lease,
        publishing,
        planState,
        lastApplies: () => observation.changes.lastApplies,
      }),
    },
    bus,
  );

  bus.observe("records", (event) => {
    faultReporter.note(event);
  });
  plans.retain(() => plansInUse(planState()));
  bus.observe("pods", (event) => {
    if (event.type !== "PODS.CHANGED") return;
    pods = event.pods;
    capabilities = capabilitiesNow();
    sessions.follow(pods);
  });
  bus.subscribe("podList", ["RESOURCES.CHANGED", "WATCH.SYNCED", "ITERATION.ACCEPTED"], (event) => {
    if (event.type === "ITERATION.ACCEPTED" || event.alias === PODS_ALIAS) listPods();
  });

  const backoffMs = jitteredBackoff(ports.random, 250, 15_000);
  return {
    ports,
    bus,
    actors,
    background,
    faults,
    faultReporter,
    configWarnings,
    source,
    pool,
    resolver,
    iterations,
    previousMaps,
    http,
    plans,
    planState,
    planChecker,
    quarantineStore,
    addressListStore,
    term,
    lease,
    sessions,
    preloader,
    serverStates,
    publishing,
    observation,
    listPods,
    backoffMs,
  };
}

/** Logs each change of a fault, and calls `announce` after a change of those that the HAProxyCfg lists. */
function createFaultRegistry({ log, wallClock }: ControllerPorts, announce: () => void): FaultRegistry {
  let isAnnouncing = false;
  return new FaultRegistry(
    () => new Date(wallClock()),
    ({ object, reason, message }, state, source) => {
      if (state === "began") log.warn({ event: "fault.raised", object, reason, message }, "Fault");
      else log.info({ event: "fault.resolved", object, reason }, "Fault resolved");
      if (isAnnouncing || !isPublished({ object, reason, message }, source)) return;
      // One render can change thousands of faults, so they are announced together.
      isAnnouncing = true;
      queueMicrotask(() => {
        isAnnouncing = false;
        announce();
      });
    },
  );
}

function createConfigSource(
  { kube, namespace, configName }: ControllerPorts,
  faults: FaultRegistry,
  onLoaded: (loaded: LoadedConfig) => void,
): ConfigSource {
  return new ConfigSource({
    kube,
    namespace,
    name: configName,
    onLoaded,
    onWatch: (resource, message) => {
      const found = message === undefined ? [] : [{ object: resource, reason: "WatchFailed", message }];
      faults.state(`configWatch:${resource}`, found);
    },
  });
}

function logApply(log: Log, { pod, planId, mode, ok, isOwn, reasons, message, tookMs }: ApplyRecord): void {
  const fields = {
    pod,
    plan: planId.slice(0, 12),
    mode,
    ms: Math.round(tookMs),
    ...(reasons.length > 0 && { reasons }),
  };
  if (isOwn === true) log.warn({ event: "pod.reloaded", ...fields }, "An agent reloaded HAProxy by itself");
  else if (ok) log.info({ event: "pod.applied", ...fields }, "Applied");
  else log.warn({ event: "pod.apply_rejected", ...fields, message }, "Apply rejected");
}
