/** A tenant that requires client certificates, on an Ingress and on a Gateway of its own. */
import { createAuthority } from "../../../../src/adapters/pki/authority.ts";
import { caBundle, certificates, gateway, listener, route, rule } from "../../../libraries/gateway/objects.ts";
import { ingress, secret, tlsSecret, WITH_TLS } from "../objects.ts";
import type { Probe } from "./probes.ts";
import { Workloads } from "./workloads.ts";

const NAME = "vault";
const serverCertificate = await tlsSecret(NAME, NAME);

/** CA 0 is always trusted. CAs 1 and 2 replace each other. */
const authorities = await Promise.all([0, 1, 2].map((index) => createAuthority(`clients ${index}`, new Date())));
const clients = await Promise.all(authorities.map((authority) => authority.issue(["client"], "client")));

const https = (name: string, hostname: string) => listener(name, "HTTPS", 443, { hostname, tls: certificates("tls") });
const OPTIONAL_LISTENERS = {
  passthrough: listener("passthrough", "TLS", 443, { hostname: "raw.vault.test", tls: { mode: "Passthrough" } }),
  extraHost: https("extra", "extra.vault.test"),
  extraPort: listener("plain", "HTTP", 8000),
};

export class Vault {
  readonly name = NAME;
  trusted = [0, 1];
  readonly hasListener = { passthrough: true, extraHost: true, extraPort: false };
  readonly #workloads: Workloads;

  static async start(): Promise<Vault> {
    return new Vault(await Workloads.start(NAME));
  }

  constructor(workloads: Workloads) {
    this.#workloads = workloads;
  }

  objects(): object[] {
    const bundle = this.trusted.map((index) => `${authorities[index]!.certificate}\n`).join("");
    const validation = { caCertificateRefs: [{ group: "", kind: "ConfigMap", name: "clients" }] };
    const optional = Object.entries(OPTIONAL_LISTENERS).flatMap(([id, each]) => (this.hasListener[id] ? each : []));
    const listeners = [https("main", "main.vault.test"), ...optional];
    return [
      ...this.#workloads.objects(),
      serverCertificate,
      secret(NAME, "clients", { "ca.crt": bundle }),
      caBundle("clients", bundle),
      ingress(NAME, "site", ["/"], { "auth-tls-secret": "clients" }, WITH_TLS),
      gateway(NAME, listeners, { tls: { frontend: { default: { validation } } } }),
      route("site", [rule("/", "web")], { parentRefs: [{ name: NAME }] }),
    ].map(withoutServerFields);
  }

  probes(gatewayPort: number): Probe[] {
    const ports = { "vault.test": 8443, "main.vault.test": gatewayPort, "extra.vault.test": gatewayPort };
    return Object.entries(ports).flatMap(([host, port]) =>
      [...clients, undefined].map((client, index) => ({
        url: `${host}/`,
        name: `${host}/ with ${client === undefined ? "no certificate" : `a certificate of CA ${index}`}`,
        site: NAME,
        isPermanent: index === 0,
        request: { host, port, tls: { cert: client?.certificate, key: client?.key } },
      })),
    );
  }
}

/** The library tests' builders set a UID and a creation time, which the API server sets here. */
function withoutServerFields(object): object {
  const { name, labels, annotations } = object.metadata;
  return object.kind === "Namespace" ? object : { ...object, metadata: { name, namespace: NAME, labels, annotations } };
}
