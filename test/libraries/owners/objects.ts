/** Three teams below *.corp.test. A team's Ingresses use its Service `old`, and its routes `new`. */
import { native } from "../annotations/fixtures.ts";
import { certificates, listener, rule } from "../gateway/objects.ts";
import { everyNamespace, sharedRoute } from "../gateway/shared-objects.ts";
import { ingress, issue, secret, startBackend, workload } from "../harness/index.ts";
import { policy, uses } from "../policies/fixtures.ts";
import { WILDCARD } from "./world.ts";

export const TEAMS = ["ann", "bob", "cy"];
export { WILDCARD };
export const SHOP = "shop.corp.test";
export const SHARED = { libraries: ["shared-address"], extraContext: { sharedAddress: { namespaces: ["infra"] } } };
/** A shared Gateway with this spec is rejected. */
export const REJECTED = { infrastructure: { labels: { team: "infra" } } };
export const officeOnly = native({ "allowlist-source-range": "10.0.0.0/8" });

/** The common name is the Secret's id, with a hyphen. */
export const wildcardSecret = async (id: string) => secret(id, await issue([id.replace("/", "-"), WILDCARD]));

async function teamObjects(team: string) {
  return [
    ...workload(await startBackend(`${team}/old`)),
    ...workload(await startBackend(`${team}/new`)),
    policy(`${team}/office`, { sourceAddress: { allow: ["10.0.0.0/8"] } }),
    await wildcardSecret(`${team}/tls`),
  ];
}

export const basics = [
  secret("default-certificate", await issue(["default"])),
  ...(await Promise.all([...TEAMS, "infra"].map(teamObjects))).flat(),
];

export const wildcardListener = (secretName = "tls", more: object = everyNamespace) =>
  listener("https", "HTTPS", 443, { hostname: WILDCARD, tls: certificates(secretName), ...more });

export const openIngress = (id: string, host = SHOP, tlsHost?: string) =>
  ingress(id, { [`${host}/`]: "old" }, tlsHost ? { tls: [{ hosts: [tlsHost], secretName: "tls" }] } : {});

/** Only the office may see /admin. */
export const guardedRoute = (id: string, host = SHOP, parents?: object[]) =>
  sharedRoute(id, host, [rule("/", "new"), rule("/admin", "new", uses("office"))], parents);
