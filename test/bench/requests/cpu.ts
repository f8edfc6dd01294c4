/** CPU time per request of each proxy alone, on one thread. The proxies take turns, so that the machine's drift affects all alike. */
import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import {
  createReadStream,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { text as readText } from "node:stream/consumers";
import { promisify } from "node:util";
import { takeAddresses } from "../../../src/toolkit/devcluster/host/addresses.ts";
import { programPath } from "../../parts/index.ts";
import { findNginx } from "../../parts/nginx.ts";
import { haproxyCommand } from "../../support/haproxy.ts";
import { testHaproxy } from "../../support/parts.ts";
import { eventually } from "../../support/poll.ts";
import { cpuMs } from "../cluster/usage.ts";
import { BASELINES, GLIBC_MALLOC, LOG_FIELDS, nginxConfig, traefikFlags } from "./peers.ts";
import { type Route, ROUTES, USERS } from "./routes.ts";
import { handWritten, identity, portOf, renderHaptic, requestFor, startPod, verify } from "./subjects.ts";

/** wrk sends a fixed set of requests, so it cannot give every request a new token. */
const MEASURED = ROUTES.filter(({ hasNewUsers }) => !hasNewUsers);

/** Traefik tries the routers of an entry point in turn. With a port for each route, none pays for the others' rules. */
const traefikPort = (route: Route): number => 9000 + MEASURED.indexOf(route);

const idOf = (host: string): string => host.replace(".test", "");

function traefikRoutes(pod: string, certificate: string) {
  const routers = {};
  const middlewares = {};
  for (const { host, tls, traefik } of MEASURED.filter((route) => route.traefik)) {
    const named = (traefik.middlewares?.(pod) ?? []).map((middleware, n) => [`${host}-${n}`, middleware]);
    Object.assign(middlewares, Object.fromEntries(named));
    const rules = traefik.rules ?? ["PathPrefix(`/`)"];
    for (const [n, rule] of rules.entries()) {
      routers[`${host}-${n}`] = {
        rule: `Host(\`${host}\`) && ${rule}`,
        // The first rule has precedence, as in HAPTIC.
        priority: rules.length - n,
        entryPoints: [idOf(host)],
        ...(tls && { tls: {} }),
        service: traefik.service ?? "web",
        middlewares: named.map(([name]) => name),
      };
    }
  }
  const web = { loadBalancer: { servers: [{ url: `http://${pod}` }] } };
  const weights = [
    { name: "web", weight: 9 },
    { name: "canary", weight: 1 },
  ];
  const services = { web, canary: web, weighted: { weighted: { services: weights } } };
  return {
    http: { routers, services, ...(Object.keys(middlewares).length > 0 && { middlewares }) },
    tls: { certificates: [{ certFile: certificate, keyFile: certificate }] },
  };
}

/** The users take turns, and every request has a new path. */
function wrkScript(route: Route): string {
  const users = Array.from({ length: USERS }, (_, user) => {
    const { path, headers } = requestFor(route, user);
    const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`);
    return `{ "GET ${path}", ${JSON.stringify(` HTTP/1.1\r\n${lines.join("")}\r\n`)} }`;
  });
  return `local n, users = 0, { ${users.join(", ")} }
function request() n = n + 1; local user = users[n % #users + 1]; return user[1] .. n .. user[2] end\n`;
}

/** HAProxy does not append, so its truncated log starts with a hole as large as all that it has written. */
const readEnd = (log: string): Promise<string> =>
  readText(createReadStream(log, { start: Math.max(0, statSync(log).size - (64 << 20)) }));

async function microsecondsPerRequest({ name, address, portFor, child, log }, route: Route, script: string) {
  const url = `${route.tls ? "https" : "http"}://${address}:${portFor(route)}/`;
  truncateSync(log);
  const before = cpuMs(child);
  const { stdout } = await promisify(execFile)("wrk", ["-t1", "-c16", "-d1s", "--timeout=30s", "-s", script, url]);
  const used = cpuMs(child) - before;
  assert.doesNotMatch(stdout, /Non-2xx|Socket errors/, `${name}, ${route.name}: ${stdout}`);
  const requests = Number(/(\d+) requests in/.exec(stdout)[1]);
  assert.ok(requests > 0, `${name}, ${route.name}: no response within a second. Is the machine overloaded?`);
  const lines = (await readEnd(log)).match(/^\{.*\}$/gm) ?? [];
  assert.ok(lines.length >= 0.95 * requests, `${name}, ${route.name}: ${lines.length} log lines, ${requests} requests`);
  if (route === MEASURED[0]) {
    assert.equal(Object.keys(JSON.parse(lines[0])).length, LOG_FIELDS, `${name} logs other fields: ${lines[0]}`);
  }
  return (used * 1000) / requests;
}

/** For each route, the median microseconds of every proxy that has it. */
export async function measureCpu({ rounds, withTraefik }) {
  const folder = mkdtempSync(join(tmpdir(), "haptic-requests-"));
  const pod = await startPod();
  const addresses = await takeAddresses();
  const subjects = [];
  const save = (path: string, text: string): string => {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
    return join(folder, path);
  };
  const start = (name, routes, commandFor, { env = {}, portFor = portOf } = {}) => {
    const address = addresses.pod(subjects.length);
    const log = save(`${name}/access.log`, "");
    const [program, ...args] = commandFor(address);
    const child = spawn(program, args, {
      cwd: dirname(log),
      env: { ...process.env, HAPTIC_BIND_ADDRESS: address, HAPTIC_WORKER_SOCKET: join(folder, name, "sock"), ...env },
      stdio: ["ignore", openSync(log, "a"), openSync(log, "a")],
    });
    subjects.push({ name, routes, address, portFor, child, log });
  };
  const startHaproxy = (name, routes, { files, gatewayPort }) => {
    for (const [path, text] of files) save(`${name}/${path}`, text);
    const command = haproxyCommand(testHaproxy("3.4"), join(folder, name, "haproxy.cfg"));
    start(name, routes, () => command, { env: GLIBC_MALLOC, portFor: (route) => portOf(route, gatewayPort) });
  };
  try {
    const [plain] = MEASURED;
    const certificate = save("site.pem", `${identity.certificate}\n${identity.key}`);
    startHaproxy("haptic", MEASURED, await renderHaptic(pod));
    for (const baseline of Object.keys(BASELINES)) startHaproxy(baseline, [plain], handWritten(baseline, pod));
    const nginx = findNginx();
    if (nginx) {
      start("nginx", [plain], (address) => {
        const config = save(
          "nginx/nginx.conf",
          nginxConfig({ address, host: plain.host, pod: pod.endpoint, certificate }, 1),
        );
        return [nginx.program, "-p", dirname(config), "-e", "stderr", "-c", config, "-g", "master_process off;"];
      });
    }
    if (withTraefik) {
      const file = `--providers.file.filename=${save("traefik.yaml", JSON.stringify(traefikRoutes(pod.endpoint, certificate)))}`;
      const routes = MEASURED.filter(({ traefik }) => traefik);
      const ports = (address) =>
        routes.map((route) => `--entryPoints.${idOf(route.host)}.address=${address}:${traefikPort(route)}`);
      start(
        "traefik",
        routes,
        (address) => [programPath("traefik"), ...traefikFlags(address), ...ports(address), file],
        {
          portFor: traefikPort,
          env: { GOMAXPROCS: "1" },
        },
      );
    }
    const runs = MEASURED.flatMap((route) => {
      const script = save(`${route.host}.lua`, wrkScript(route));
      const having = subjects.filter(({ routes }) => routes.includes(route));
      return having.map((subject) => ({ route, subject, script, samples: [] }));
    });
    for (const { route, subject } of runs) {
      await eventually(
        () => `${subject.name} serves ${route.host}:\n${readFileSync(subject.log, "utf8").slice(-2000)}`,
        () => verify(subject.name, route, subject.address, subject.portFor(route)).then(() => true),
      );
    }
    for (let round = 0; round < rounds; round++) {
      for (const { route, subject, script, samples } of round % 2 === 0 ? runs : runs.toReversed()) {
        samples.push(await microsecondsPerRequest(subject, route, script));
      }
    }
    const figures = {};
    for (const { route, subject, samples } of runs) {
      (figures[route.name] ??= {})[subject.name] = samples.sort((a, b) => a - b)[samples.length >> 1];
    }
    return figures;
  } finally {
    for (const { child } of subjects) if (child.kill("SIGKILL")) await once(child, "exit");
    await pod.close();
    addresses.release();
    rmSync(folder, { recursive: true });
  }
}
