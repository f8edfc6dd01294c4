/**
 * What the proofs of this folder run on: the bundled libraries with two pods, HTTP/3 beside HTTP/1.1 and HTTP/2, a mark that
 * only a reload changes, and a worker whose start can be held.
 */
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { clusterVersion } from "../../support/tier.ts";
import { Cluster, CONFIG, until } from "../harness/cluster.ts";
import type { TestConfig } from "../harness/configuration.ts";
import type { Network } from "../harness/isolation.ts";
import type { ApiChoice } from "../harness/planes.ts";
import { NAME, Site } from "../harness/site.ts";

/** The pod whose new worker can be held at its start. */
export const SLOW = 0;
export const QUICK = 1;
const STATUS_PORT = 8404;
const LOADED_MS = 60_000;
/** Endpoints of a host where one of them is asked for. */
const FEW_ENDPOINTS = 2;

const MARK = `    http-request return status 200 content-type text/plain string "{{ extraContext | dig_string("", "mark") }}" if { path /mark }\n`;

/** Told apart by the environment: `haproxy -c` of the controller is not held. */
const holdScript = (address: string, hold: string, held: string): string => `
local function there() local file = io.open("${hold}"); if file then file:close() end; return file ~= nil end
if os.getenv("HAPTIC_BIND_ADDRESS") == "${address}" and there() then
  local file = io.open("${held}", "w"); file:close()
  while there() do os.execute("sleep 0.02") end
end
`;

export interface StageOptions {
  readonly pods: number;
  /** Also runs a second controller. */
  readonly standby?: boolean;
  /** Further flags of the agents. */
  readonly agentFlags: readonly string[];
}

/** Reloads follow each other faster than by default, so that more of them meet the load. */
export const BUSY: StageOptions = { pods: 2, agentFlags: ["--reload-interval-min=1s"] };

export class Stage {
  readonly cluster: Cluster;
  readonly site: Site;
  #marks = 0;

  constructor(api: ApiChoice, network: Network, options: StageOptions) {
    this.cluster = new Cluster({
      api,
      version: clusterVersion,
      prefix: network.prefix,
      ...options,
      configure: (config, folder) => this.#configure(config, `${network.prefix}.1.${11 + SLOW}`, folder),
    });
    this.site = new Site(this.cluster);
  }

  #configure(config: TestConfig, slowAddress: string, folder: string): void {
    const { spec } = config;
    spec.templatingSettings.extraContext["mark"] = "0";
    spec.templatingSettings.extraContext["http3"] = { enabled: true };
    spec.templateSnippets["status-extra-900-mark"] = { template: MARK };
    const script = join(folder, "hold.lua");
    writeFileSync(script, holdScript(slowAddress, join(folder, "hold"), join(folder, "held")));
    spec.templateSnippets["global-settings-990-hold"] = { template: `lua-load ${script}\n` };
  }

  async start(): Promise<void> {
    await this.cluster.start();
    await this.site.create();
  }

  close(): Promise<void> {
    return this.cluster.close();
  }

  /** An operator edits the configuration, in a way that only a reload brings into force; gives the new mark. */
  async edit(mark = String(this.#marks + 1)): Promise<string> {
    this.#marks += 1;
    const patch = { spec: { templatingSettings: { extraContext: { mark } } } };
    await this.cluster.client.mergePatch(CONFIG.target, CONFIG.name, patch, { fieldManager: "e2e" });
    return mark;
  }

  /** Waits until the controller has tested the last edit. A further edit would supersede it before it is deployed. */
  async accepted(): Promise<void> {
    const isObserved = async (): Promise<boolean> => {
      const { metadata, status } = await this.cluster.client.get(CONFIG.target, CONFIG.name);
      return status.observedGeneration === metadata.generation;
    };
    await until("the edit is accepted", isObserved, LOADED_MS, 100);
  }

  /** Waits until the worker that answers has loaded what bears this mark. */
  async loaded(mark: string, pods: readonly number[] = [...this.cluster.pods.keys()]): Promise<void> {
    await Promise.all(
      pods.map((pod) =>
        until(
          `pod ${pod} has loaded ${mark}`,
          async () => {
            const answer = await fetch(`http://${this.cluster.address(pod)}:${STATUS_PORT}/mark`, {
              headers: { connection: "close" },
            });
            return (await answer.text()) === mark;
          },
          LOADED_MS,
        ).catch((error: unknown) => {
          throw new Error(`${String(error)}\n${this.cluster.tail()}`, { cause: error });
        }),
      ),
    );
  }

  /** Leaves the host under load few endpoints: of the hundred that a rolling update leaves, one gets its turn after seconds. */
  async fewEndpoints(): Promise<void> {
    const { cluster } = this;
    const endpoints = cluster.endpointsOf(NAME);
    if (endpoints.length <= FEW_ENDPOINTS) return;
    const applied = async (): Promise<string[]> =>
      (await cluster.variable<readonly { readonly applied: string }[]>("pods")).map((pod) => pod.applied);
    await cluster.settled();
    const before = await applied();
    await cluster.setEndpoints(NAME, endpoints.slice(-FEW_ENDPOINTS));
    await until("the others are gone", async () => (await applied()).every((plan, pod) => plan !== before[pod]));
    await cluster.settled();
  }

  reloads(): Promise<number[]> {
    return Promise.all(this.cluster.pods.map((_, pod) => this.cluster.reloadsOf(pod)));
  }

  /** From now on the slow pod's next worker does not come beyond reading its configuration. */
  hold(): { started(): Promise<unknown>; release(): void } {
    const [hold, held] = [join(this.cluster.folder, "hold"), join(this.cluster.folder, "held")];
    rmSync(held, { force: true });
    writeFileSync(hold, "");
    return {
      started: () => until("the new worker reads its configuration", () => existsSync(held)),
      release: () => rmSync(hold, { force: true }),
    };
  }
}

/** One stage at a time: that of the part before, while the next one wants the same. */
export class Stages {
  readonly #make: (options: StageOptions) => Stage;
  #current: { readonly stage: Stage; readonly options: StageOptions } | undefined;

  constructor(api: ApiChoice, network: Network, standby = false) {
    this.#make = (options) => new Stage(api, network, { ...options, standby });
  }

  async of(options: StageOptions): Promise<Stage> {
    if (this.#current?.options === options) return this.#current.stage;
    await this.close();
    const stage = this.#make(options);
    this.#current = { stage, options };
    await stage.start();
    return stage;
  }

  async close(): Promise<void> {
    await this.#current?.stage.close();
    this.#current = undefined;
  }
}
