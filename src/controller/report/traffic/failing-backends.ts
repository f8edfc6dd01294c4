/** Combines the agents' lists of failing servers into one verdict for each backend. It does no I/O. */
import type { FailingServer } from "../../../agent/api.ts";
import { isFurtherAddress } from "../../../common/address-servers.ts";
import type { FailingBackend } from "../../../engine/config/index.ts";
import type { PlanBackend, RenderPlan, ServerRecord } from "../../../engine/plan/types.ts";

/** Limits of `status.failingBackends`, which shares its object with haproxy.cfg. */
export const MAX_PUBLISHED_BACKENDS = 100;
const MAX_PUBLISHED_SERVERS = 8;

type State = FailingServer["state"];
type Server = FailingBackend["servers"][number];

/** The predicate for one server and for several. Pods can disagree about a server; the first state here wins. */
const WORDING: Readonly<Record<State, readonly [one: string, many: string]>> = {
  ejected: ["is ejected after failed requests", "are ejected after failed requests"],
  refusing: ["refuses connections", "refuse connections"],
  unreachable: ["does not answer connection attempts", "do not answer connection attempts"],
  down: ["fails its health check", "fail their health checks"],
};
const STATES = Object.keys(WORDING) as State[];

const portOf = (address: string): number => Number(address.split(":").at(-1));
export const isReady = ({ name, disabled, weight }: ServerRecord): boolean =>
  disabled !== true && weight !== 0 && !isFurtherAddress(name);

/** The Service behind a backend of the bundled libraries, or else the object that it was rendered for. */
export function objectOf({ record, origin }: PlanBackend): string {
  const service = /^([^/\s]+\/[^:\s]+):\d+$/.exec(record.upstream ?? "")?.[1];
  return service === undefined ? (origin ?? `backend ${record.name}`) : `Service ${service}`;
}

/** Has no addresses, because tenants and the Routes view show it. */
function describeServers(servers: readonly Server[], ready: number): string {
  const parts = [...Map.groupBy(servers, ({ state }) => state)].map(([state, { length }]) => {
    const subject = length < ready ? `${length} of ${ready} ready pods` : `All ${ready} ready pods`;
    return `${ready === 1 ? "The only ready pod" : subject} ${WORDING[state][length === 1 ? 0 : 1]}`;
  });
  const ports = [...new Set(servers.map(({ address }) => portOf(address)))];
  return `${parts.join(", and ")} (port ${ports.slice(0, 3).join(", ")}).`;
}

/** `byPod` has the backend's failing servers for each HAProxy pod that responded. */
function judge(backend: PlanBackend, byPod: readonly (readonly FailingServer[])[]): FailingBackend | undefined {
  const ready = new Map(backend.record.servers.filter(isReady).map(({ name, port }) => [name, port]));
  // A report can be older than the plan.
  const current = byPod.map((all) => all.filter(({ server, address }) => ready.get(server) === portOf(address)));
  const servers = [...Map.groupBy(current.flat(), ({ server }) => server)]
    .map(([name, reports]): Server => {
      const state = STATES.find((each) => reports.some((report) => report.state === each))!;
      return { name, address: reports[0]!.address, state, pods: reports.length };
    })
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  if (servers.length === 0) return undefined;
  const isUnavailable = current.some(({ length }) => length === ready.size);
  return {
    name: backend.record.name,
    object: objectOf(backend),
    reason: isUnavailable ? "BackendUnavailable" : "ServersFailing",
    message: describeServers(servers, ready.size) + (isUnavailable ? " Requests fail." : ""),
    usable: ready.size - servers.length,
    reportingPods: byPod.length,
    servers,
  };
}

/** Unavailable backends come first. Servers that the plan does not declare, such as sidecars, are left out. */
export function findFailingBackends(
  plan: Pick<RenderPlan, "backends">,
  reports: readonly (readonly FailingServer[])[],
): Map<string, FailingBackend> {
  const byPod = reports.map((servers) => Map.groupBy(servers, ({ backend }) => backend));
  const names = [...new Set(byPod.flatMap((backends) => [...backends.keys()]))].sort();
  const failing = names.flatMap((name) => {
    const backend = plan.backends.get(name);
    const servers = byPod.map((backends) => backends.get(name) ?? []);
    return (backend && judge(backend, servers)) ?? [];
  });
  failing.sort((a, b) => Number(a.reason === "ServersFailing") - Number(b.reason === "ServersFailing"));
  return new Map(failing.map((backend) => [backend.name, backend]));
}

export const limitForStatus = (failing: ReadonlyMap<string, FailingBackend>): FailingBackend[] =>
  failing
    .values()
    .take(MAX_PUBLISHED_BACKENDS)
    .map((backend) => Object.assign({}, backend, { servers: backend.servers.slice(0, MAX_PUBLISHED_SERVERS) }))
    .toArray();
