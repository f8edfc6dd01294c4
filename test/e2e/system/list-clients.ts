/** Sources, and clients behind a trusted proxy, for the tests of client lists. */
import * as assert from "uvu/assert";
import { KubeError } from "../../../src/common/errors.ts";
import { send } from "../../libraries/harness/index.ts";
import { jwksUrl, responses } from "./issuer.ts";
import { eventually, type System } from "./system.ts";

type Expected = Record<string, number | number[]>;

export const PROXY = "127.0.0.9";

export const fromUrl = (path: string) => ({ url: jwksUrl(path), interval: "1s" });
export const serve = (path: string, text: string) => (responses[path] = (response) => response.end(text));
export const down = (response) => response.writeHead(503).end();

/** A `wrapClient` whose reads of the objects with these names fail. */
export const failingReads = (names: ReadonlySet<string>) => (kube) => {
  const get = kube.get.bind(kube);
  kube.get = (target, name, signal) =>
    names.has(name)
      ? Promise.reject(new KubeError("HAPTIC_E_KUBE_UNREACHABLE", `get ${name}: 500`, { status: 500 }))
      : get(target, name, signal);
  return kube;
};

export const awaitFault = (system: System, pattern: RegExp) =>
  eventually(`the leader reports ${pattern}`, async () =>
    pattern.test(JSON.stringify((await system.leader()).handle.faults())),
  );

/** Takes `HOST CLIENT`. Returns the status of each pod. */
async function statusOf({ pods }: System, request: string): Promise<string[]> {
  const [host, client] = request.split(" ");
  const options = { host, from: PROXY, headers: { "x-forwarded-for": client } };
  const responses = await Promise.all(pods.map(({ address }) => send(address, options)));
  return responses.map(({ status }) => String(status));
}

async function assertStatuses(system: System, expected: Expected): Promise<boolean> {
  for (const [request, status] of Object.entries(expected)) {
    const found = await statusOf(system, request);
    const allowed = [status].flat().map(String);
    assert.ok(
      found.every((each) => allowed.includes(each)),
      `${request} gets ${found.join()}, not ${allowed.join()}`,
    );
  }
  return true;
}

export const awaitStatuses = (system: System, expected: Expected) =>
  eventually(JSON.stringify(expected), () => assertStatuses(system, expected));

/** Runs `work` under traffic, in which each request must always get its status. */
export async function whileStatusesHold(system: System, expected: Expected, work: () => Promise<unknown>) {
  const stop = new AbortController();
  const watch = async () => {
    do await assertStatuses(system, expected);
    while (!stop.signal.aborted);
  };
  const results = await Promise.allSettled([watch(), work().finally(() => stop.abort())]);
  for (const result of results) if (result.status === "rejected") throw result.reason;
}

export const workerPids = ({ pods }: System) =>
  Promise.all(pods.map(async ({ client }) => (await client.state()).haproxy.worker_pid));
