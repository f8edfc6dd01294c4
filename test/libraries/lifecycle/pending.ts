/** Objects and steps for tests in which a reload waits for its rate limit. */
import * as assert from "uvu/assert";
import { ingress, service } from "../harness/index.ts";
import type { LivePod } from "./pod.ts";

/** After its first reload, this agent defers all others. */
export const agent = { reloadIntervalMs: 3_600_000 };

/** Applies the objects, and asserts that the worker is still the same one and has taken every operation. */
export async function defer(pod: LivePod, ...changed: object[]): Promise<void> {
  const pid = await pod.workerPid();
  assert.is(await pod.deploy(...changed), "scheduled");
  const { op_results: results, reload_owed: owed } = (await pod.client.state()).last_apply!;
  assert.equal([results.filter(({ ok }) => !ok), owed, await pod.workerPid()], [[], undefined, pid]);
}

export const annotated = (name: string, target: string, annotations: Record<string, string>, route = `${name}.test/`) =>
  ingress(
    name,
    { [route]: target },
    {},
    Object.fromEntries(Object.entries(annotations).map(([key, value]) => [`haproxy-haptic.org/${key}`, value])),
  );

/** These hashes are in haproxy.cfg, so each change needs a reload. The last one matches `basicAuth`. */
export const PASSWORD_HASHES = [
  `$2y$04$${"a".repeat(21)}u${"q".repeat(31)}`,
  `$2y$04$${"b".repeat(21)}u${"q".repeat(31)}`,
  "$2y$04$abcdefghijklmnopqrstuuqREtd3VJD2QVZbuFskFSLk6eRIrQoOS",
] as const;

export const basicAuth = { headers: { authorization: `Basic ${btoa("user:correct horse battery")}` } };

export const passwords = (name: string, hash: string) => ({
  apiVersion: "v1",
  kind: "Secret",
  metadata: service(name).metadata,
  data: { auth: btoa(`user:${hash}\n`) },
});
