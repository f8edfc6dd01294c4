/** CPU time of the pod's HAProxy per request, against hand-written configurations. */
import { execFile } from "node:child_process";
import { truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { send } from "../../../libraries/harness/proxy.ts";
import { clientEntries, sessionCookie } from "../../../libraries/routes/sessions.ts";
import { GUARDS } from "../../hand-written.ts";
import { create, forAll, remove } from "../api.ts";
import { annotated, hostOf, ingress, PORTS, range } from "../objects.ts";
import { options } from "../options.ts";
import { prepareRoutes } from "../probes.ts";
import { accessLogPath, folder, stop } from "../processes.ts";
import { startEquivalentHaproxy, startMinimalHaproxy, startNginx } from "../reference-proxies.ts";
import { median, timeUntil } from "../timing.ts";
import { isServed } from "../traffic.ts";
import { cpuMs } from "../usage.ts";

/** Every request has a new path, so that HAProxy's pattern cache hides no lookup. */
const WRK_SCRIPT = 'local n = 0\nfunction request() n = n + 1; return wrk.format(nil, "/items/" .. n) end\n';

const SIGN_IN = { "haproxy-haptic.org/sso-auth": "client", "haproxy-haptic.org/sso-auth-allowed-groups": "staff" };
const client = {
  apiVersion: "v1",
  kind: "Secret",
  metadata: { name: "client", namespace: "default" },
  stringData: clientEntries(),
};

/** Creates a route with sign-in, and returns its objects, its host and a script in which 100 users take turns. */
async function prepareSignIn(id, address: string) {
  const [host, script] = [hostOf(id), join(folder, "sessions.lua")];
  const objects = [client, annotated(ingress(id, false), SIGN_IN)];
  for (const object of objects) await create(object);
  const cookies = range(100).map((n) => {
    const headers = { "x-auth-request-email": `user${n}@example.com`, "x-auth-request-groups": "ops,staff" };
    return sessionCookie("Secret default/client", host, { user: `user${n}`, groups: ["ops", "staff"], headers });
  });
  const list = cookies.map((cookie) => `"${cookie}"`).join(",");
  const format = `wrk.format(nil, "/items/" .. n, { Host = "${host}", Cookie = cookies[n % #cookies + 1] })`;
  writeFileSync(script, `local n, cookies = 0, {${list}}\nfunction request() n = n + 1; return ${format} end\n`);
  const request = { host, port: PORTS.http, headers: { cookie: cookies[0] } };
  await timeUntil("signed in", async () => (await send(address, request)).status === 200);
  return { objects, host, script };
}

async function sendRequests({ name, address, process }, host: string, script: string) {
  const before = cpuMs(process);
  const args = ["-t1", "-c32", "-d1s", "-s", script, "-H", `Host: ${host}`, `http://${address}:${PORTS.http}/`];
  const { stdout } = await promisify(execFile)("wrk", args);
  if (/Non-2xx|Socket errors/.test(stdout)) throw new Error(`${name}: ${stdout}`);
  const microseconds = ((cpuMs(process) - before) * 1000) / Number(/(\d+) requests in/.exec(stdout)[1]);
  truncateSync(accessLogPath(name));
  return { microseconds, perSecond: Number(/Requests\/sec:\s+([\d.]+)/.exec(stdout)[1]) };
}

export async function measureRequests(haptic) {
  const ids = await prepareRoutes(options["sign-in"] ? 3 : 2);
  const [plain, guarded] = ids.map(hostOf);
  const routes = [ingress(ids[0], false), annotated(ingress(ids[1], false), GUARDS)];
  await forAll(routes, create);
  const own = { name: haptic.pod.name, address: haptic.pod.address, process: haptic.pod.haproxy };
  const [minimal, equivalent, nginx] = [
    startMinimalHaproxy(),
    startEquivalentHaproxy(plain, guarded),
    await startNginx(plain),
  ];
  const signIn = options["sign-in"] && (await prepareSignIn(ids[2], own.address));
  const subjects = [
    ["plain", own, plain],
    ["plain, hand-written", equivalent, plain],
    ["plain, NGINX", nginx, plain],
    ["guarded", own, guarded],
    ["guarded, hand-written", equivalent, guarded],
    ["minimal HAProxy", minimal, plain],
  ].filter(([, proxy]) => proxy);
  const script = join(folder, "paths.lua");
  writeFileSync(script, WRK_SCRIPT);
  const samples = {};
  try {
    for (const [name, { address }, host] of subjects) await timeUntil(name, () => isServed(host, PORTS.http, address));
    await haptic.untilIdle();
    // The subjects take turns, so that a change in the machine's speed affects all of them.
    for (let round = 0; round < Math.min(5, options.rounds); round++) {
      for (const [name, proxy, host] of subjects) (samples[name] ??= []).push(await sendRequests(proxy, host, script));
      if (signIn) (samples["signed in"] ??= []).push(await sendRequests(own, signIn.host, signIn.script));
    }
  } finally {
    for (const proxy of [minimal, equivalent, nginx]) if (proxy) await stop(proxy.process);
    await forAll([...routes, ...(signIn ? signIn.objects : [])], remove);
  }
  const figures = {};
  for (const [name, each] of Object.entries(samples))
    figures[`request: ${name}, µs`] = Math.min(...each.map(({ microseconds }) => microseconds));
  for (const name of ["plain", "minimal HAProxy"])
    figures[`requests/s: ${name}`] = median(samples[name].map(({ perSecond }) => perSecond));
  return figures;
}
