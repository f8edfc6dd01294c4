/**
 * The cluster for this folder's tests: the bundled libraries with HTTP/1.1, HTTP/2 and HTTP/3. HAProxy serves a "mark"
 * at /mark, a value that only a reload changes. A test can pause a new worker's startup to make a reload slow.
 */
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "../../support/poll.ts";
import { clusterVersion } from "../../support/tier.ts";
import { Cluster, CONFIG } from "../harness/cluster.ts";
import type { TestConfig } from "../harness/configuration.ts";
import type { Network } from "../harness/isolation.ts";
import type { ApiChoice } from "../harness/planes.ts";
import { NAME, Site } from "../harness/site.ts";

/** The index of the pod whose reloads can be paused. */
export const SLOW = 0;
export const QUICK = 1;
const STATUS_PORT = 8404;
const LOADED_MS = 60_000;
/** The number of endpoints to keep when a test waits for a response from a particular one. */
const FEW_ENDPOINTS = 2;

const MARK = `    http-request return status 200 content-type text/plain string "{{ extraContext | dig_string("", "mark") }}" if { path /mark }\n`;

/** Lua that blocks startup while the file `hold` exists. The address check exempts the other pod and `haproxy -c`. */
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

/** Allows reloads more often than the default, so that more of them happen under load. */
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

  /** Changes the mark in the configuration, which needs a reload. Returns the new mark. */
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
    await eventually("the edit is accepted", isObserved, LOADED_MS, 100);
  }

  /** Waits until each pod's current worker serves this mark. */
  async loaded(mark: string, pods: readonly number[] = [...this.cluster.pods.keys()]): Promise<void> {
    await Promise.all(
      pods.map((pod) =>
        eventually(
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

  /**
   * Reduces the endpoints of the host under load. With the hundred that the rolling update leaves, it takes seconds
   * until a request reaches a particular one.
   */
  async fewEndpoints(): Promise<void> {
    const { cluster } = this;
    const endpoints = cluster.endpointsOf(NAME);
    if (endpoints.length <= FEW_ENDPOINTS) return;
    const applied = async (): Promise<string[]> =>
      (await cluster.variable<readonly { readonly applied: string }[]>("pods")).map((pod) => pod.applied);
    await cluster.settled();
    const before = await applied();
    await cluster.setEndpoints(NAME, endpoints.slice(-FEW_ENDPOINTS));
    await eventually("the others are gone", async () => (await applied()).every((plan, pod) => plan !== before[pod]));
    await cluster.settled();
  }

  reloads(): Promise<number[]> {
    return Promise.all(this.cluster.pods.map((_, pod) => this.cluster.reloadsOf(pod)));
  }

  /** Makes the slow pod's next reload block while it reads the configuration, until `release`. */
  hold(): { started(): Promise<unknown>; release(): void } {
    const hold = join(this.cluster.folder, "hold");
    const held = join(this.cluster.folder, "held");
    rmSync(held, { force: true });
    writeFileSync(hold, "");
    return {
      started: () => eventually("the new worker reads its configuration", () => existsSync(held)),
      release: () => rmSync(hold, { force: true }),
    };
  }
}

/** Runs one `Stage` at a time, and reuses it while consecutive tests request the same options. */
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
