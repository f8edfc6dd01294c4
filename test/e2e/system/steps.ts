/** The steps of a scenario, and a model of what each tenant may expect after them. Every step is possible in every state. */
import type { Expected } from "./answers.ts";
import { adminIngress, BAD_CIPHERS, type Color, endpoints, ingress, keySecret, POISON, tlsSecret } from "./objects.ts";
import type { System } from "./system.ts";

export const TENANTS = ["ann", "bob", "cat"];
export const REFUSED = [401, 503];

export class Tenant {
  readonly name: string;
  color: Color = "blue";
  /** The number N of the valid API key, `key-N`. Keys with lower numbers are revoked. */
  key = 0;
  keys: "valid" | "poisoned" | "deleted" = "valid";
  isAdminValid = true;
  /** The common names that the host may present. */
  certificates = ["first"];
  /** The valid certificates that a rejected renewal may fall back to. */
  issued = ["first"];
  /** The paths of additional Ingresses that require an API key, and whether each Ingress is valid. */
  readonly extras = new Map<string, boolean>();
  #serial = 0;

  constructor(name: string) {
    this.name = name;
  }

  nextSerial(): number {
    return ++this.#serial;
  }

  /** Requests that must be refused. */
  guarded(): Expected {
    const host = `${this.name}.test`;
    const revoked = Array.from({ length: this.key }, (_, key) => `${host}/admin key-${key}`).slice(-2);
    const paths = ["/admin", ...this.extras.keys()].map((path) => host + path);
    return Object.fromEntries([...paths, ...revoked].map((request) => [request, REFUSED]));
  }

  expected(): Expected {
    const host = `${this.name}.test`;
    const withKey = (isValid: boolean) => {
      if (this.keys === "deleted") return REFUSED;
      return this.keys === "valid" && isValid ? this.color : [this.color, 503];
    };
    return {
      ...this.guarded(),
      [`${host}/`]: this.color,
      [`tls ${host}`]: this.certificates,
      [`${host}/admin key-${this.key}`]: withKey(this.isAdminValid),
      ...Object.fromEntries(
        [...this.extras].map(([path, isValid]) => [`${host}${path} key-${this.key}`, withKey(isValid)]),
      ),
    };
  }
}

export async function submit(system: System, object: object, expected: RegExp): Promise<void> {
  const result = await system.submit(object);
  if (!expected.test(result)) throw new Error(`the write of ${object.metadata.name} was not ${expected}: ${result}`);
}

function addGuardedPath(system: System, tenant: Tenant, isValid: boolean): void {
  const name = `private-${tenant.extras.size}`;
  tenant.extras.set(`/${name}`, isValid);
  system.put(ingress(tenant.name, name, [`/${name}`], { "api-key-secret": "keys", ...(!isValid && BAD_CIPHERS) }));
}

export const EDITS: Record<string, (system: System, tenant: Tenant) => void | Promise<void>> = {
  moveEndpoints(system, tenant) {
    tenant.color = tenant.color === "blue" ? "green" : "blue";
    system.put(endpoints(tenant.name, tenant.color));
  },
  rotateKey(system, tenant) {
    tenant.keys = "valid";
    system.put(keySecret(tenant.name, `key-${++tenant.key}`));
  },
  poisonKeys(system, tenant) {
    tenant.keys = "poisoned";
    system.put(keySecret(tenant.name, `key-${++tenant.key}`, POISON));
  },
  deleteKeys(system, tenant) {
    [tenant.keys, tenant.key] = ["deleted", tenant.key + 1];
    system.remove(keySecret(tenant.name));
  },
  breakAdmin(system, tenant) {
    tenant.isAdminValid = false;
    system.put(adminIngress(tenant.name, { ...BAD_CIPHERS, "backend-ciphers": `NOSUCH${tenant.nextSerial()}` }));
  },
  fixAdmin(system, tenant) {
    tenant.isAdminValid = true;
    system.put(adminIngress(tenant.name, { "timeout-server": `${30 + tenant.nextSerial()}s` }));
  },
  submitBadIngress: (system, { name }) =>
    submit(system, ingress(name, "denied", ["/denied"], BAD_CIPHERS), /denied the request/),
  addGuardedPath: (system, tenant) => addGuardedPath(system, tenant, true),
  addBadGuardedPath: (system, tenant) => addGuardedPath(system, tenant, false),
  async renewCertificate(system, tenant) {
    const name = `renewed-${tenant.nextSerial()}`;
    [tenant.certificates, tenant.issued] = [[name], [...tenant.issued, name]];
    system.put(await tlsSecret(tenant.name, name));
  },
  async weakenCertificate(system, tenant) {
    tenant.certificates = [...tenant.issued, "default"];
    system.put(await tlsSecret(tenant.name, "weak", { isWeak: true }));
  },
  deleteCertificate(system, tenant) {
    [tenant.certificates, tenant.issued] = [["default"], []];
    system.remove({ apiVersion: "v1", kind: "Secret", metadata: { name: "tls", namespace: tenant.name } });
  },
};

/** None of these may change a response. */
export const DISRUPTIONS: Record<string, (system: System) => Promise<void>> = {
  async restartLeader(system) {
    const { name } = await system.leader();
    await system.stopReplica(name, "kill");
    await system.startReplica(name);
  },
  async failOver(system) {
    const { name } = await system.leader();
    await system.stopReplica(name);
    await system.leader();
    await system.startReplica(name);
  },
  restartAll: (system) => system.restartAll(),
  async replacePod(system) {
    await system.addPod();
    await system.removeOldestPod();
  },
  apiOutage: (system) => system.api.outage(700),
};
