/**
 * `--local`: sends a Service's traffic to a program on this machine. The endpoint is a relay, because development
 * servers listen on either 127.0.0.1 or ::1, and so that a program which is not running can be reported.
 */
import { connect, type Socket } from "node:net";
import type { ApiObject } from "../api/index.ts";
import { Relays, SOCKET_OPTIONS } from "../host/port-forward.ts";
import { nameOf, type ServicePort, serviceSpec } from "./simulated-objects.ts";

export interface LocalMapping {
  /** The flag's value, for messages. */
  readonly text: string;
  /** Default: every namespace. */
  readonly namespace?: string | undefined;
  readonly service: string;
  /** The name or number of one of the Service's ports. Default: all of them. */
  readonly servicePort?: string | undefined;
  readonly port: number;
}

const LOOPBACK = [
  { address: "127.0.0.1", family: 4 },
  { address: "::1", family: 6 },
];
const MAX_SUGGESTIONS = 10;

const matchesService = ({ namespace, service }: LocalMapping, { metadata }: ApiObject): boolean =>
  service === metadata.name && (namespace === undefined || namespace === metadata.namespace);

const matchesPort = ({ servicePort }: LocalMapping, { name, port }: ServicePort): boolean =>
  [undefined, name, String(port)].includes(servicePort);

function describeMismatch(mapping: LocalMapping, services: readonly ApiObject[]): string | undefined {
  const specs = services.filter((service) => matchesService(mapping, service)).map(serviceSpec);
  if (specs.length === 0) {
    const names = services.map(nameOf).map(({ namespace, name }) => `${namespace}/${name}`);
    return `there is no such Service; add it, or use one of: ${names.slice(0, MAX_SUGGESTIONS).join(", ") || "(none)"}`;
  }
  if (specs.some(({ type }) => type === "ExternalName")) {
    return "an ExternalName Service has no endpoints; change its type to ClusterIP";
  }
  const ports = specs.flatMap((spec) => spec.ports ?? []);
  if (ports.some((port) => matchesPort(mapping, port))) return undefined;
  return `the Service has no such port; use one of: ${ports.map(({ name, port }) => name ?? port).join(", ") || "(none)"}`;
}

export class LocalPrograms {
  readonly #mappings: readonly LocalMapping[];
  readonly #address: string;
  readonly #warn: (object: string, message: string) => void;
  readonly #relays = new Relays();
  readonly #relayPorts = new Map<LocalMapping, number>();
  readonly #unreachable = new Set<LocalMapping>();

  constructor(mappings: readonly LocalMapping[], address: string, warn: (object: string, message: string) => void) {
    this.#mappings = mappings;
    this.#address = address;
    this.#warn = warn;
  }

  /** The flags that have no effect, each with the reason. */
  findUnmatched(services: readonly ApiObject[]): (readonly [flag: string, message: string])[] {
    return this.#mappings.flatMap((mapping) => {
      const message = describeMismatch(mapping, services);
      return message === undefined ? [] : [[`--local ${mapping.text}`, message] as const];
    });
  }

  /** The port of the relay for the last matching flag, if there is one. */
  async openRelay(service: ApiObject, port: ServicePort): Promise<number | undefined> {
    const mapping = this.#mappings.findLast((each) => matchesService(each, service) && matchesPort(each, port));
    if (mapping !== undefined && !this.#relayPorts.has(mapping)) {
      this.#relayPorts.set(mapping, await this.#relays.listen(this.#address, 0, () => this.#connect(mapping)));
    }
    return mapping && this.#relayPorts.get(mapping);
  }

  close(): void {
    this.#relays.close();
  }

  #connect(mapping: LocalMapping): Socket {
    const { text, port } = mapping;
    const socket = connect({
      ...SOCKET_OPTIONS,
      host: "localhost",
      port,
      autoSelectFamily: true,
      lookup: (_host, _options, done) => process.nextTick(done, null, LOOPBACK),
    });
    const report = (): void => {
      if (this.#unreachable.has(mapping)) return;
      this.#unreachable.add(mapping);
      this.#warn(`--local ${text}`, `nothing listens on localhost:${port}; start your program`);
    };
    return socket.once("error", report).once("connect", () => {
      socket.off("error", report);
      this.#unreachable.delete(mapping);
    });
  }
}
