/** Adds what the private HAProxy cannot know to an explanation: the quarantine, and the states of the real servers. */
import type { BackendFinding, FailingBackend } from "../../engine/config/index.ts";
import type { QuarantinedObject } from "../../controller/index.ts";
import { adviceFor } from "../findings/index.ts";
import type { Cause } from "./causes.ts";
import type { Endpoint } from "./isolate.ts";
import { nameOf } from "./objects.ts";

/** What an explanation rests on. */
export interface Basis {
  /**
   * `deployed`: the files that the controller published. `cluster` and `files`: a render of those objects.
   * `prediction`: a render of the objects that a tenant may read.
   */
  readonly source: "deployed" | "cluster" | "files" | "prediction";
  readonly description: string;
}

export interface Facts {
  readonly basis: Basis;
  readonly notChecked: readonly string[];
  readonly quarantined: readonly QuarantinedObject[];
  readonly failing: readonly FailingBackend[];
  readonly backendFindings?: readonly BackendFinding[];
}

export type ServerFailure = FailingBackend["servers"][number]["state"];
type Server = Endpoint & { readonly failure?: ServerFailure };

/** The parts of an explanation that the facts can change. */
interface Result {
  readonly outcome: "forwarded" | "passthrough" | "answered" | "closed";
  readonly status: number | undefined;
  readonly cause: Cause | undefined;
  readonly conditions: readonly string[];
  readonly rule: { readonly object: string } | undefined;
  readonly forwarded: object | undefined;
  readonly backend: { readonly name: string; readonly endpoints: readonly Server[] } | undefined;
}

const portOf = (address: string): string | undefined => address.split(":").at(-1);

function withFailure(endpoint: Server, { servers, usable }: FailingBackend, readyCount: number): Server {
  // The status lists only the first servers of a large backend.
  const isTruncated = usable === 0 && servers.length < readyCount && servers.length >= 8;
  const report = servers.find(({ name }) => name === endpoint.name) ?? (isTruncated ? servers[0] : undefined);
  const isCurrent = endpoint.state === "ready" && report && portOf(report.address) === portOf(endpoint.address);
  return isCurrent ? { ...endpoint, failure: report.state } : endpoint;
}

function withServerStates<T extends Result>(result: T, failing: readonly FailingBackend[]): T {
  const { outcome, backend, conditions } = result;
  const report = failing.find(({ name }) => name === backend?.name);
  if (backend === undefined || report === undefined) return result;
  const readyCount = backend.endpoints.filter(({ state }) => state === "ready").length;
  const endpoints = backend.endpoints.map((endpoint) => withFailure(endpoint, report, readyCount));
  const marked = { ...result, backend: { ...backend, endpoints } };
  const failed = endpoints.filter(({ failure }) => failure !== undefined).length;
  if (failed === 0 || (outcome !== "forwarded" && outcome !== "passthrough")) return marked;
  const { object, reason, message, servers, reportingPods } = report;
  if (reason !== "BackendUnavailable" || failed < readyCount) {
    return {
      ...marked,
      conditions: [...conditions, `${object}: ${message} The result holds while another one works.`],
    };
  }
  const witnesses = Math.min(...servers.map(({ pods }) => pods));
  const partly = `${witnesses} of ${reportingPods} HAProxy pods report this. The others may not have tried to connect.`;
  return {
    ...marked,
    outcome: outcome === "forwarded" ? "answered" : "closed",
    status: outcome === "forwarded" ? 503 : undefined,
    forwarded: undefined,
    cause: { reason: "backend_unavailable", object, message: `${object}: ${message}`, fix: adviceFor(reason).fix },
    conditions: witnesses < reportingPods ? [...conditions, partly] : conditions,
  };
}

function withQuarantine<T extends Result>(result: T, quarantined: readonly QuarantinedObject[]): T {
  const { rule, cause } = result;
  const closed = quarantined.find(
    ({ object, serving }) => serving === "closed form" && nameOf(object) === rule?.object,
  );
  if (closed === undefined || (cause?.reason !== "invalid_backend" && cause?.reason !== "respond")) return result;
  const message = `${rule!.object} is quarantined, and no valid revision of it is known. ${closed.message}`;
  return { ...result, cause: { ...cause, message, fix: adviceFor("Rejected").fix } };
}

export function withFacts<T extends Result>(
  result: T,
  { basis, notChecked, quarantined, failing }: Facts,
): T & Pick<Facts, "basis" | "notChecked"> {
  return { ...withServerStates(withQuarantine(result, quarantined), failing), basis, notChecked };
}
