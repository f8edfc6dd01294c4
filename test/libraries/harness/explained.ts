/** A proxy whose every response is compared with what `haptic explain` says about the request. */
import * as assert from "uvu/assert";
import { explain } from "../../../src/diagnosis/explain/explanation.ts";
import { listOwnedListeners } from "../../../src/diagnosis/explain/listeners.ts";
import { startSandbox } from "../../../src/diagnosis/explain/sandbox.ts";
import { testHaproxy } from "../../support/parts.ts";
import { backendNames } from "./backend.ts";
import { type Proxy, serve } from "./proxy.ts";
import type { Rendered } from "./render.ts";

export async function serveExplained(rendered: Rendered, environment?: Record<string, string>): Promise<Proxy> {
  const { result, version } = rendered;
  const sandbox = await startSandbox(result.plan, testHaproxy(version)!, false);
  const proxy = await serve(rendered, environment);
  const { binds } = sandbox.config;
  const listeners = [...listOwnedListeners(result, binds), ...binds.map((bind) => ({ bind }))];
  const subject = {
    outcome: { result, problems: [], isolated: [] },
    objects: [],
    renderWith: async () => undefined,
    locate: async () => undefined,
  };
  let turn: Promise<unknown> = Promise.resolve();

  const request: Proxy["request"] = async (options) => {
    const response = await proxy.request(options);
    // explain sends no body, PROXY header or TLS options of the client's choice.
    if (options.body !== undefined || options.preamble !== undefined || typeof options.tls === "object") {
      return response;
    }
    const { host = "unknown.test", path = "/", method = "GET", tls, port = tls ? 8443 : 8080, from } = options;
    const probe = {
      tls: Boolean(tls),
      hostname: host.split(":")[0],
      method,
      target: path,
      headers: { host, ...options.headers },
      client: from ?? "127.0.0.1",
    };
    const listener = listeners.find(({ bind }) => bind.port === port);
    const explained = turn.then(() => explain(subject, sandbox, [listener], probe));
    turn = explained.catch(() => {});
    const { outcome, status, backend, forwarded, conditions, certificate } = await explained;
    // A random choice of backend cannot be predicted.
    if (conditions.some((text) => text.includes("divides its traffic"))) return response;
    const { echo } = response;
    const pods = backend?.endpoints.map(({ address }) => backendNames.get(address)) ?? [];
    const pod = pods.includes(echo?.service) ? echo?.service : pods;
    // A pod that does not answer in time was reached too.
    if (response.status === 504) {
      assert.is(outcome, "forwarded");
    } else {
      assert.equal(
        [status, forwarded && [pod, forwarded.host, forwarded.target], certificate?.names[0]],
        echo === undefined
          ? [response.status, undefined, response.certificate]
          : [
              undefined,
              [echo.service, echo.headers.host, echo.url.replace(/^https?:\/\/[^/]*/i, "")],
              response.certificate,
            ],
        `explain disagrees about ${JSON.stringify(options).slice(0, 300)}`,
      );
    }
    return response;
  };
  return { ...proxy, request, close: () => sandbox.close().then(() => proxy.close()) };
}
