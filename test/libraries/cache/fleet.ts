/** Two HAProxy pods, and Varnish shards that start as they do in the chart's pods. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { text } from "node:stream/consumers";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { takeAddresses } from "../../../src/toolkit/devcluster/host/addresses.ts";
import { missingVarnish, varnishEnvironment } from "../../parts/varnish.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { eventually } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { haproxyVersions } from "../../support/tier.ts";
import { endpointSlice, send, service, startBackend, workload } from "../harness/index.ts";
import { serve } from "../harness/proxy.ts";
import { clientOf, site, withEdge } from "../routes/site.ts";

export const TOKEN = "c4che-t0ken-0f-this-release";
export const SHARD_PORT = 6081;
export const ORIGIN_PORT = 8090;
const START = resolve(import.meta.dirname, "../../../charts/haptic/charts/assets/varnish/start.sh");

export const cached = (id, annotations = {}, ...rest) =>
  site(id, { "cache-enable": "true", "cache-ttl": "600", ...annotations }, ...rest);

/**
 * Response handlers of the origin, by path. They run after it has numbered the response in X-Serial and set the status
 * and headers from the query.
 */
export const hooks = new Map();
let serial = 0;
export const startOrigin = (name) =>
  startBackend(name, {
    handle(echo, response) {
      const { pathname, searchParams } = new URL(echo.url, "http://origin");
      response.setHeader("x-serial", ++serial);
      for (const [header, value] of searchParams) {
        if (header === "status") response.statusCode = Number(value);
        else response.appendHeader(header, value);
      }
      return hooks.get(pathname)?.(echo, response);
    },
  });
export const web = await startOrigin("web");
export const requestsFor = (path) => web.requests.filter(({ url }) => url.split("?")[0] === path);

async function startFleet(version, objects, options) {
  const { shards: count = 2, malloc = "32m", responseTimeoutMs = 10_000, extraContext = {} } = options;
  const { snippets, libraries } = options;
  const folder = mkdtempSync(join(tmpdir(), "haptic-cache-"));
  const block = await takeAddresses();
  const addresses = Array.from({ length: count }, (_, i) => block.pod(i));
  const sharedCache = { enabled: true, responseTimeoutMs };
  const render = (routes, ownSnippets = snippets) =>
    withEdge({ version, snippets: ownSnippets, libraries, extraContext: { sharedCache, ...extraContext } })
      .put(
        workload(web),
        service("haptic-cache"),
        endpointSlice("haptic-cache", {
          ports: [{ name: "http", port: SHARD_PORT }],
          endpoints: addresses.map((address) => ({ addresses: [address] })),
        }),
        ...routes.flat(),
      )
      .render();
  const rendered = await render(objects);
  const proxies = [];
  const sockets = [0, 1].map((pod) => join(folder, `${pod}.sock`));
  for (const socket of sockets) {
    proxies.push(await serve(rendered, { HAPTIC_CACHE_TOKEN: TOKEN, HAPTIC_WORKER_SOCKET: socket }));
  }

  // Stands in for the Service through which Varnish reaches HAProxy. Without targets, it closes each connection.
  const originService = { targets: proxies.map(({ address }) => address), sockets: new Set(), turn: 0 };
  const relay = createServer((client) => {
    const { targets } = originService;
    if (targets.length === 0) return void client.destroy();
    const server = connect(ORIGIN_PORT, targets[originService.turn++ % targets.length]);
    originService.sockets.add(client);
    client.on("error", () => {}).on("close", () => server.destroy());
    server.on("error", () => client.destroy());
    client.pipe(server).pipe(client);
  });
  await once(relay.listen(ORIGIN_PORT, block.api).unref(), "listening");

  let output = "";
  const shards = addresses.map((address) => {
    let child;
    const signal = (name) => {
      if ((child.exitCode ?? child.signalCode) !== null) return;
      const workers = readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, "utf8").match(/\d+/g) ?? [];
      for (const pid of [...workers, child.pid]) {
        try {
          process.kill(Number(pid), name);
        } catch (error) {
          // A shard that is still starting has short-lived children.
          if (error.code !== "ESRCH") throw error;
        }
      }
    };
    const start = (token = TOKEN) => {
      const env = { LISTEN: `${address}:${SHARD_PORT}`, ORIGIN_HOST: block.api, ORIGIN_PORT, MALLOC: malloc };
      // containerd 2 starts containers with this limit.
      child = spawn("sh", ["-c", 'ulimit -Sn 1024 && exec sh "$0"', START], {
        cwd: mkdtempSync(join(folder, "pod-")),
        env: { ...varnishEnvironment(), ...env, HAPTIC_CACHE_TOKEN: token },
      });
      for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk) => (output += chunk));
    };
    start();
    return { address, signal, start };
  });
  const kill = () => shards.forEach(({ signal }) => signal("SIGKILL"));
  process.on("exit", kill);

  let turn = 0;
  /** Sends a request for `NAME/path` to the pods in turn. */
  const get = async (target, { api = "Ingress", ...options } = {}) => {
    const response = await clientOf({ proxy: proxies[turn++ % 2], rendered }, api)(target, options);
    return { ...response, cache: response.headers["x-cache"], serial: response.headers["x-serial"] };
  };
  const hasUp = async ({ address }, wanted) => {
    const { body } = await send(address, { port: 8404, path: "/stats;csv" });
    const lines = body.match(/^cache_shards,(?!BACKEND).*/gm);
    const matching = (pattern) => lines.filter((line) => pattern.test(line)).length;
    return matching(/,UP,.*L7OK,/) === wanted && matching(/,DOWN,/) === count - wanted;
  };
  const untilUp = (wanted = count) =>
    eventually(`${wanted} shards are up`, async () =>
      (await Promise.all(proxies.map((proxy) => hasUp(proxy, wanted)))).every(Boolean),
    ).catch((error) => Promise.reject(new Error(`${error.message}\n${output}\n${proxies[0].stderr()}`)));

  return {
    version,
    render,
    rendered,
    proxies,
    shards,
    originService,
    get,
    untilUp,
    command: (line) => Promise.all(sockets.map((socket) => text(connect(socket).end(`${line}\n`)))),
    output: () => output,
    /** The X-Cache values of consecutive requests. Each entry of `requests` has the options of one. */
    async results(target, requests = [{}, {}]) {
      const results = [];
      for (const options of requests) results.push((await get(options.target ?? target, options)).cache);
      return results.join(" ");
    },
    async close() {
      kill();
      process.off("exit", kill);
      relay.close();
      await Promise.all(proxies.map((proxy) => proxy.close()));
      block.release();
      rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
    },
  };
}

/** Runs a group of tests against one fleet for each HAProxy version of the test tier. */
export function cacheSuite(name, objects, options, define) {
  for (const version of haproxyVersions) {
    const test = needing(suite(`${name} on HAProxy ${version}`), missingVarnish() ?? missingHaproxy(version));
    test("HAProxy and Varnish start without warnings", async (fleet) => {
      // The origin outlives each fleet.
      web.requests.length = 0;
      Object.assign(fleet, await startFleet(version, objects, options));
      await fleet.untilUp();
      assert.not.match(fleet.proxies[0].stderr(), /^\[(ALERT|WARNING).* config : (?!.*milliseconds to verify)/m);
    });
    define(test);
    test.after((fleet) => fleet.close?.());
    test.run();
  }
}
