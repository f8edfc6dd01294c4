/** Objects for tests that replace the leader or the agent: a route with an API key, and two other tenants. */
import { keySecret, tlsSecret } from "../../e2e/system/objects.ts";
import { ingress } from "../harness/index.ts";
import { annotated, PASSWORD_HASHES, passwords } from "./pending.ts";
import type { LivePod } from "./pod.ts";
import { type App, serving, startApps } from "./services.ts";

export const apps = await startApps("app", 3);

/** HAProxy rejects it. */
export const weakCertificate = await tlsSecret("default", "weak.test", { name: "weak", isWeak: true });

/** Needs a reload. */
export const passwordChange = (index: number) => passwords("users", PASSWORD_HASHES[index]);

export const site = [
  annotated("api", "web", { "api-key-secret": "keys" }),
  annotated("login", "web", { "auth-type": "basic", "auth-secret": "users" }),
  passwordChange(0),
  ingress("other", { "weak.test/": "web" }, { tls: [{ hosts: ["weak.test"], secretName: "weak" }] }),
];

/** Makes these the route's only key and only endpoint. */
export const withKey = (key: string, app: App) => [keySecret("default", key), ...serving("web", [app])];

export const outcomesOf = (pod: LivePod, ...keys: string[]) =>
  Promise.all(keys.map((key) => pod.outcome("api.test", { headers: { "x-api-key": key } })));
