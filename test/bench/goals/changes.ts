/**
 * The measured changes. Each exists as a change of Kubernetes objects for HAPTIC, and as the equivalent HAProxy
 * commands for the floor, a minimal stand-in for the controller and agent.
 */
import {
  type Endpoint,
  addressOf,
  application,
  backendOf,
  BACKEND_PORT,
  hostOf,
  ingressOf,
  serviceOf,
  sliceOf,
  STRUCTURE_HOST,
  structureOf,
} from "./objects.ts";
import type { Floor, Rig } from "./rig.ts";

/** The kinds of change. Only `reload` reloads HAProxy; the others use its runtime API. */
export type Goal = "endpoint" | "host" | "backend" | "reload";

export const TITLES: Readonly<Record<Goal, string>> = {
  endpoint: "one changed endpoint, watch bytes to the new pod's answer",
  host: "one new host on an existing Service, watch bytes to its answer",
  backend: "one new host with a new backend, watch bytes to its answer",
  reload: "one changed line of a frontend, watch bytes to its answer by a new worker",
};

/** The number of probes: Services whose only endpoint is replaced repeatedly. */
export const PROBES = 10;
const LIMIT_MS = 20_000;

/** The initial objects: applications with two endpoints each, and the probes with one. */
export function bulk(objects: number): object[] {
  const made: object[] = [];
  for (let index = 0; index < objects - PROBES; index++) {
    const name = `app-${index}`;
    made.push(
      ...application(
        name,
        [1, 2].map((at) => ({ address: addressOf(index * 2 + at), pod: `${name}-${at}` })),
      ),
    );
  }
  for (let probe = 0; probe < PROBES; probe++) made.push(...application(`probe-${probe}`, [firstEndpoint(probe)]));
  return made;
}

const firstEndpoint = (probe: number): Endpoint => ({
  address: addressOf(50_000 + probe),
  pod: `probe-${probe}-first`,
});

interface Change {
  readonly number: number;
  readonly name: string;
  readonly probe: number;
  readonly existing: string;
  readonly endpoint: Endpoint;
  readonly after: number;
}

export class Changes {
  readonly #rig: Rig;
  readonly #floor: Floor;
  /** The number of Services that are not probes. */
  readonly #others: number;
  /** By probe, the name of its server in the floor's HAProxy after a replacement. */
  readonly #replaced = new Map<number, string>();
  #number = 0;

  constructor(rig: Rig, floor: Floor, objects: number) {
    this.#rig = rig;
    this.#floor = floor;
    this.#others = objects - PROBES;
  }

  /** The milliseconds from writing the change to the controller's socket until the first response that reflects it. */
  async product(goal: Goal): Promise<number> {
    if (goal === "reload") return this.#structure();
    const { name, probe, existing, endpoint, after } = this.#next("p");
    if (goal === "backend") {
      await this.#rig.order({ do: "put", objects: [serviceOf(name), sliceOf(name, [endpoint])] });
      await rest(250);
    }
    const object =
      goal === "endpoint" ? sliceOf(`probe-${probe}`, [endpoint]) : ingressOf(name, goal === "host" ? existing : name);
    const mark = goal === "endpoint" ? `"${endpoint.pod}"` : `"${name}"`;
    const host = hostOf(goal === "endpoint" ? `probe-${probe}` : name);
    const wanted = goal === "host" ? "x-served-by" : `x-served-by: ${endpoint.address}\r\n`;
    const answered = this.#rig.poller.until(host, wanted, LIMIT_MS);
    const at = await this.#rig.order({ do: "put", objects: [object], mark, after });
    if (at === 0) throw new Error(`nobody watched ${mark}`);
    return (await answered) - at;
  }

  /** Like `product`, but through the floor, which only forwards the commands to HAProxy with one POST. */
  async floor(goal: Goal): Promise<number> {
    if (goal === "reload") return this.#floorStructure();
    const { name, probe, existing, endpoint, after } = this.#next("f");
    const { profile, map } = this.#floor;
    const at = `${endpoint.address}:${BACKEND_PORT}`;
    const entry = (service: string): string => `add map ${map} ${hostOf(name)}/ ${backendOf(service)}`;
    let commands: string[];
    if (goal === "endpoint") {
      const backend = backendOf(`probe-${probe}`);
      const old = this.#replaced.get(probe) ?? firstEndpoint(probe).pod;
      this.#replaced.set(probe, endpoint.pod);
      commands = [
        `add server ${backend}/${endpoint.pod} ${at}`,
        `enable server ${backend}/${endpoint.pod}`,
        `disable server ${backend}/${old}`,
      ];
    } else if (goal === "host") {
      commands = [entry(existing)];
    } else {
      const backend = backendOf(name);
      commands = [
        `add backend ${backend} from ${profile} guid bench-${name}`,
        `add server ${backend}/${endpoint.pod} ${at}`,
        `enable server ${backend}/${endpoint.pod}`,
        `publish backend ${backend}`,
        entry(name),
      ];
    }
    const host = hostOf(goal === "endpoint" ? `probe-${probe}` : name);
    const wanted = goal === "host" ? "x-served-by" : `x-served-by: ${endpoint.address}\r\n`;
    const answered = this.#rig.floorPoller.until(host, wanted, LIMIT_MS);
    const sent = await this.#rig.order({ do: "line", text: `${commands.join(";")}\n`, after });
    return (await answered) - sent;
  }

  async #structure(): Promise<number> {
    const { number, after } = this.#next("p");
    const answered = this.#rig.poller.until(STRUCTURE_HOST, `x-structure: ${number}\r\n`, LIMIT_MS);
    const mark = `"version":"${number}"`;
    const at = await this.#rig.order({ do: "put", objects: [structureOf(number)], mark, after });
    if (at === 0) throw new Error(`nobody watched ${mark}`);
    return (await answered) - at;
  }

  async #floorStructure(): Promise<number> {
    const { number, after } = this.#next("f");
    const answered = this.#rig.floorPoller.until(STRUCTURE_HOST, `x-structure: ${number}\r\n`, LIMIT_MS);
    const sent = await this.#rig.order({ do: "line", text: `structure ${number}\n`, after });
    return (await answered) - sent;
  }

  /**
   * `after` is how long the client has been polling when the change is made. It varies because polls are about half a
   * millisecond apart: with a fixed delay, all changes of one kind would wait equally long for the next poll.
   */
  #next(side: "p" | "f"): Change {
    this.#number += 1;
    const number = this.#number;
    const name = `new-${side}-${number}`;
    return {
      number,
      name,
      probe: number % PROBES,
      // Not a probe: the hosts that route to it would accumulate, and each is rendered again when its endpoint changes.
      existing: `app-${number % this.#others}`,
      endpoint: { address: addressOf(20_000 + number), pod: `${name}-pod` },
      after: 1 + ((number * 0.618_034) % 1) * 3,
    };
  }
}

export const rest = (ms: number): Promise<void> => new Promise((wake) => setTimeout(wake, ms));
