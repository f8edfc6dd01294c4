/** Serves the same Ingresses with real NGINX and with HAProxy, and compares their answers. */
import { spawn } from "node:child_process";
import { chmodSync, mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import * as assert from "uvu/assert";
import { takeAddresses } from "../../../src/toolkit/devcluster/host/addresses.ts";
import { findNginx, missingNginx } from "../../parts/nginx.ts";
import { needing } from "../../support/skip.ts";
import { scaled } from "../../support/time-factor.ts";
import { issue, Libraries, secret, send, trafficSuite } from "../harness/index.ts";
import { closerFor } from "./child.ts";
import { nginxServers } from "./oracle-config.ts";

/** Starts NGINX on a loopback address of its own. It fails with NGINX's message if the configuration is rejected. */
export async function runNginx(module: string, configure, libraries?: string) {
  const folder = mkdtempSync(join(tmpdir(), "haptic-nginx-"));
  chmodSync(folder, 0o755);
  let files = 0;
  const save = (content) => {
    const path = join(folder, `file-${files++}`);
    writeFileSync(path, content);
    return path;
  };
  const block = await takeAddresses();
  const address = block.pod(0);
  const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((use) => `${use}_temp_path ${use};`);
  const configuration = save(`load_module ${module};
    daemon off; master_process off; pid nginx.pid; error_log stderr; events {}
    http { access_log off; default_type text/html; root empty; ${temporary.join(" ")}\n${configure(address, save)}\n}`);
  const env = { ...process.env, ...(libraries && { LD_LIBRARY_PATH: libraries }) };
  const child = spawn(findNginx().program, ["-p", folder, "-e", "stderr", "-c", configuration], { env });
  const close = closerFor(child, block, folder);
  let stderr = "";
  child.stderr.on("data", (chunk) => (stderr += chunk));
  for (let attempt = 0; attempt < scaled(3_000) && child.exitCode === null; attempt++) {
    if (await send(address, {}).catch(() => false)) {
      return { address, request: (options) => send(address, options), close };
    }
    await sleep(10);
  }
  await close();
  throw new Error(`NGINX did not start:\n${stderr}`);
}

export const startNginx = (objects) =>
  runNginx(findNginx().headersMore, (address, save) => nginxServers(objects.flat(2), address, save));

/** Headers that describe the connection, the proxy or its own error page. */
const IGNORED = ["date", "server", "connection", "keep-alive", "content-length", "transfer-encoding"];
/** Headers that each proxy sets in its own way. Name one in `include` to compare it. */
const PROXY_HEADERS =
  /^(x-(forwarded-(for|host|port|proto|scheme)|real-ip|request-id|scheme)|strict-transport-security)$/;

/** The parts of a response that both proxies must agree on. */
export function observe({ status, headers, echo, body }, { ignore = [], include = [] } = {}) {
  const isPage = !echo && (body === "" || status >= 300);
  const skipped = new Set([...IGNORED, ...ignore, ...(isPage ? ["content-type", "cache-control"] : [])]);
  const select = (all) =>
    Object.fromEntries(
      Object.entries(all)
        .filter(([name]) => include.includes(name) || !(skipped.has(name) || PROXY_HEADERS.test(name)))
        .sort(([a], [b]) => a.localeCompare(b)),
    );
  return {
    status,
    headers: select(headers),
    ...(echo && { pod: { service: echo.service, method: echo.method, url: echo.url, headers: select(echo.headers) } }),
    ...(!echo && !isPage && { body }),
  };
}

/** HAProxy 3.0 warns about an HTTPS port without any certificate. */
export const defaultCertificate = secret("default-certificate", await issue(["default"]));

/** ingress-nginx's own defaults, as `migrate-check` suggests them. */
const DEFAULTS = { sslRedirect: { enabled: true, code: 308 } };

/**
 * Like `trafficSuite`, with NGINX beside HAProxy. Each test also gets `nginx` and `same(target, options)`, which
 * requests `host/path` from both, asserts equal answers and returns HAProxy's response. The options are those of
 * `proxy.request`, plus `ignore` and `include` with lower-case header names. NGINX always gets HTTP/1.1.
 */
export function oracleSuite(name, objects, define, extraContext = {}) {
  const build = (version) =>
    new Libraries({ libraries: ["nginx-ingress"], version, extraContext: { ...DEFAULTS, ...extraContext } }).put(
      defaultCertificate,
      ...objects,
    );
  trafficSuite(name, build, (base) => {
    const test = needing(base, missingNginx());
    test(`${name}: NGINX accepts the configuration`, async (site) => {
      const nginx = await startNginx(objects);
      const { proxy } = site;
      const same = async (target, options = {}) => {
        const [, host, path] = /^([^/]+)(.*)/.exec(target);
        const request = { host, path: path || "/", ...options };
        const expected = await nginx.request({ ...request, http2: false });
        const actual = await proxy.request(request);
        assert.equal(observe(actual, options), observe(expected, options), `${target} differs from NGINX`);
        return actual;
      };
      Object.assign(site, { nginx, same });
    });
    define(test);
    test.after((site) => site.nginx?.close());
  });
}
