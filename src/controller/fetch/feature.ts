/** Wires the `httpContent` state machine, and reports the state of each URL that templates fetch. */
import { fromCallback, fromPromise } from "xstate";
import { httpContentMachine, httpContentReads } from "../../../machines/controller/httpContent.ts";
import type { ControllerMetrics } from "../../adapters/observe/index.ts";
import { type HttpRequest, redactUrl } from "../../engine/render/index.ts";
import { onBus } from "../actors/component.ts";
import { component, type Feature } from "../actors/feature.ts";
import { describeOutage, exportListMetrics } from "./address-lists.ts";
import { RefreshRequests } from "./refresh-requests.ts";
import type { ControllerPorts } from "../ports.ts";
import type { Bus } from "../actors/bus.ts";
import type { RunningActors } from "../actors/actor-registry.ts";
import type { FaultReporter } from "../faults/fault-reporter.ts";
import type { HttpSources } from "./sources.ts";
import type { AcceptedContent } from "./accepted-content.ts";
import type { PlanCache } from "../plans/plan-cache.ts";
import type { PlanChecker } from "../validate/plan-checker.ts";

interface HttpContentDeps {
  readonly ports: ControllerPorts;
  readonly bus: Bus;
  readonly actors: RunningActors;
  readonly faultReporter: FaultReporter;
  readonly http: HttpSources;
  readonly iterations: { readonly serving: { readonly http: AcceptedContent } | undefined };
  readonly observation: { readonly metrics: ControllerMetrics };
  readonly plans: PlanCache;
  readonly planChecker: PlanChecker;
  readonly sessions: { view(): readonly { readonly address: string }[] };
}

const REASONS = ["HTTPFetchFailed", "HTTPContentRejected", "HTTPContentRevoked", "ClientListEmpty"];
/** Maximum number of sources that one Event names. */
const LISTED = 5;

interface SourceStatus {
  readonly url: string;
  readonly accepted: boolean;
  readonly attempts: number;
  readonly reason?: string;
  readonly message?: string;
}

function listSources({ http, iterations }: HttpContentDeps): SourceStatus[] {
  const content = iterations.serving?.http;
  const lists = content?.addressLists ?? [];
  const urls = new Map(http.requests.map(({ source, url }) => [source, url]));
  return Array.from(urls, ([source, url]) => {
    const { error: downloadError, attempts = 0 } = http.downloads.get(source) ?? {};
    const readers = lists.filter((list) => list.source === source);
    const failing = readers.filter((list) => list.error !== undefined);
    const error = downloadError ?? failing[0]?.error;
    const emptied = readers.filter(({ isEmptied }) => isEmptied === true).map(({ name }) => name);
    const emptyMessage = `the response has no addresses, so the list ${emptied.join(" and ")} gets none from it`;
    return {
      url: redactUrl(url),
      accepted: content?.store.accepted.has(source) === true || readers.some((list) => list.content?.source === source),
      attempts,
      ...(emptied.length > 0 && { reason: "ClientListEmpty", message: emptyMessage }),
      ...(content !== undefined && http.hasCandidate(content.store, source) && content.rejections.get(source)),
      ...(error !== undefined && {
        reason: "HTTPFetchFailed",
        message: [error, ...failing.map(describeOutage)].join(". "),
      }),
    };
  });
}

function report(deps: HttpContentDeps): void {
  const byReason = Map.groupBy(listSources(deps), ({ reason }) => reason);
  for (const reason of REASONS) {
    const lines = (byReason.get(reason) ?? []).map(({ url, message }) => `${url}: ${message}`);
    if (lines.length > LISTED) lines.splice(LISTED, Infinity, "See /debug/vars/httpSources for more.");
    deps.faultReporter.warnOnConfig(reason, reason, lines.length === 0 ? undefined : lines.join("\n"));
  }
}

function connectToBus(deps: HttpContentDeps): void {
  const { bus, http, iterations, plans, planChecker } = deps;
  bus.subscribe("httpConfirmation", ["PLAN.PASSED", "GRAPH.WARMED"], (event) => {
    const plan = planChecker.of(event.planId)?.passed === true ? plans.get(event.planId) : undefined;
    if (plan !== undefined) iterations.serving?.http.notePassed(plan);
  });
  http.on("fetched", (source, result) => {
    report(deps);
    bus.publish({ type: "HTTP.FETCHED", result }, "httpContent");
    const isAwaited = [...http.stores].some(
      (store) =>
        store !== iterations.serving?.http.store &&
        http.hasCandidate(store, source) &&
        store.requests.values().some((request) => request.source === source),
    );
    if (isAwaited && result !== "failed") bus.publish({ type: "HTTP.OFFERED" }, "httpContent");
  });
  http.on("listChanged", () => bus.publish({ type: "HTTP.CHANGED", revoked: 0 }, "httpContent"));
  http.on("revoked", (revoked) => {
    report(deps);
    bus.publish({ type: "HTTP.CHANGED", revoked }, "httpContent");
    http.notify();
  });
}

async function promote(deps: HttpContentDeps, signal: AbortSignal): Promise<number> {
  const { bus, http, iterations } = deps;
  const content = iterations.serving?.http;
  const started = http.now();
  const before = content?.store.accepted;
  try {
    await content?.promote(signal);
    return http.now() - started;
  } finally {
    report(deps);
    bus.publish({ type: "HTTP.VALIDATED" }, "httpContent");
    if (content?.store.accepted !== before) bus.publish({ type: "HTTP.CHANGED", revoked: 0 }, "httpContent");
    http.notify();
  }
}

export function httpContentFeature(deps: HttpContentDeps): Feature {
  const { ports, bus, actors, http, iterations, sessions } = deps;
  connectToBus(deps);
  exportListMetrics(deps.observation.metrics.registry, http, () => iterations.serving?.http.addressLists ?? []);
  const refreshRequests = new RefreshRequests(ports.connect, http);
  const keySets = (): HttpRequest[] =>
    [...(iterations.serving?.http.store.used.values() ?? [])].filter(({ call }) => call === "http.KeySet");
  const machine = httpContentMachine.provide({
    actors: {
      sources: fromCallback(({ sendBack }) => {
        const notify = (): void => sendBack({ type: "SOURCES.CHANGED" });
        http.on("changed", notify);
        return () => http.off("changed", notify);
      }),
      schedule: fromPromise(() =>
        Promise.resolve().then(() => {
          report(deps);
          const content = iterations.serving?.http;
          return http.schedule(content?.store, content?.undecidedRequests);
        }),
      ),
      promote: fromPromise(({ signal }) => promote(deps, signal)),
    },
    actions: {
      pollRefreshRequests: () =>
        refreshRequests.poll(
          sessions.view().map(({ address }) => address),
          keySets(),
        ),
      disconnectAgents: () => refreshRequests.disconnect(),
      logError: (_, { error }) =>
        ports.log.warn({ event: "http.error", err: error }, "Failed to update HTTP content; retrying"),
    },
  });
  const isPromotionDue = (): boolean => iterations.serving?.http.isPromotionDue === true;
  const wired = onBus(machine, httpContentReads, bus, actors, { deferred: httpContentReads });
  return {
    components: [component("process", wired, () => ({ isPromotionDue, usesKeySets: () => keySets().length > 0 }))],
    variables: { httpSources: () => listSources(deps) },
    close: () => {
      refreshRequests.disconnect();
      http.downloads.schedule([], () => false);
    },
  };
}
