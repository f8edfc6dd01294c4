/** What a pod would answer, read from its plan. */
import { hash } from "node:crypto";
import { RouteTable } from "../../../src/diagnosis/route-table/index.ts";
import { backends } from "../../e2e/system/objects.ts";

export interface Request {
  readonly host: string;
  readonly path: string;
  readonly isForGateway?: boolean;
  readonly key?: string | undefined;
}

/** A status, or the pod that gets the request, as in `green` or `green with TLS`. */
export type Answer = number | string;

const CLIENT = "198.51.100.1";
const tables = new WeakMap<object, RouteTable>();

function tableOf(plan): RouteTable {
  if (!tables.has(plan)) tables.set(plan, RouteTable.of(plan));
  return tables.get(plan)!;
}

function judge(plan, { host, path, isForGateway }: Request) {
  const table = tableOf(plan);
  const podPort = isForGateway ? table.listPorts().find((port) => port.podPort > 8443)?.podPort : 8080;
  const verdict = table.judge({ podPort: podPort ?? 0, host, target: path, client: CLIENT });
  if (verdict.outcome === "unknown") throw new Error(`The route table cannot judge ${host}${path}: ${verdict.unknown}`);
  return verdict;
}

function hasKey({ data }: RouteTable, steps, key: string | undefined): boolean {
  const entries = data.readMap("annotation-credentials");
  const checks = steps.filter(({ name }) => name === "api_key");
  return checks.every((step) => entries.has(`${data.readValues(step).list}/${hash("sha256", key ?? "")}`));
}

function findPod(plan, route): Answer {
  const [{ name }] = tableOf(plan).backendsOf(route);
  const { servers = [], defaultServer } = plan.backends.get(name)?.record ?? {};
  const server = servers.find(({ disabled }) => !disabled);
  if (server === undefined) return name.includes("invalid") ? 500 : 503;
  const color = Object.keys(backends).find((each) => backends[each].port === server.port);
  return /\bssl\b/.test(`${server.extra} ${defaultServer}`) ? `${color} with TLS` : color!;
}

export function readAnswer(plan, request: Request): Answer {
  const { route, outcome, check } = judge(plan, request);
  if (route === undefined) return 404;
  if (check?.kind === "allow list") return 403;
  if (check?.kind === "credentials") {
    return hasKey(tableOf(plan), route.steps, request.key) ? findPod(plan, route) : 401;
  }
  return outcome === "served" ? findPod(plan, route) : 503;
}

/** The rule and the backend that get a request. */
export function readRule(plan, request: Request): string {
  const { route } = judge(plan, request);
  return `${route?.id} ${route?.listener?.id} ${route?.backend}`;
}
