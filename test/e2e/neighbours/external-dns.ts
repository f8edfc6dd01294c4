/**
 * external-dns as two processes. One serves its in-memory provider as a webhook, so that the zone outlasts restarts of
 * the other, which is the controller. Their ports are fixed, so they need a network namespace.
 */
import assert from "node:assert/strict";
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ProcessSupervisor, type RunningProcess } from "../../../src/toolkit/devcluster/host/process-supervisor.ts";
import { goProgram } from "../../parts/go-programs.ts";
import { eventually, until } from "../../support/poll.ts";

const ZONE = "test";
const PROVIDER = "http://127.0.0.1:8888";

export class ExternalDNS {
  readonly #folder = mkdtempSync(join(tmpdir(), "haptic-external-dns-"));
  readonly #supervisor = new ProcessSupervisor(this.#folder);
  #kubeconfig!: string;
  #controller: RunningProcess | undefined;
  #log: string[] = [];
  #changes: string[] = [];

  async start(kubeconfig: string): Promise<void> {
    this.#kubeconfig = kubeconfig;
    const flags = ["--webhook-server", "--provider=inmemory", `--inmemory-zone=${ZONE}`, "--source=empty"];
    this.#spawn([...flags, "--metrics-address=127.0.0.1:7980"], (line) => {
      const [, action, host, type] = /(CREATE|UPDATE \(new\)|DELETE): (\S+) \d+ IN (\w+)/.exec(line) ?? [];
      if (action !== undefined && type !== "TXT") this.#changes.push(`${action.split(" ")[0]} ${host} ${type}`);
    });
    await eventually(this.#describe("the zone is served"), () => this.#readZone());
  }

  /** Starts or replaces the controller. */
  async run(...flags: readonly string[]): Promise<void> {
    await this.#controller?.end(5_000);
    this.#controller = this.#spawn([
      "--provider=webhook",
      `--webhook-provider-url=${PROVIDER}`,
      "--metrics-address=127.0.0.1:7979",
      // An interval this short also lets it act on states that do not last.
      "--interval=1s",
      ...flags,
    ]);
  }

  /** Waits until these hosts have exactly these records, such as `A 192.0.2.1`, and the controller leaves them so. */
  async expectRecords(expected: Readonly<Record<string, readonly string[]>>): Promise<void> {
    const check = async () => {
      const records = await this.#readZone();
      const recordsOf = (host: string) =>
        records
          .filter(({ dnsName, recordType }) => dnsName === host && recordType !== "TXT")
          .flatMap(({ recordType, targets }) => targets.map((target) => `${recordType} ${target}`))
          .sort();
      assert.deepEqual(Object.fromEntries(Object.keys(expected).map((host) => [host, recordsOf(host)])), expected);
      return true;
    };
    await eventually(this.#describe("the zone has the records"), check, 60_000, 200);
    await this.settle();
    await check();
  }

  async ttlOf(host: string): Promise<number | undefined> {
    return (await this.#readZone()).find(({ dnsName, recordType }) => dnsName === host && recordType === "A").recordTTL;
  }

  /** Waits for two passes without a change. The first may have begun before this call. */
  async settle(): Promise<void> {
    this.#log = [];
    const idlePasses = () => this.#log.filter((line) => line.includes("All records are already up to date")).length;
    await until(this.#describe("external-dns has nothing to change"), () => idlePasses() >= 2);
  }

  /** Every write to the zone during `action`, such as `DELETE shop.test A`, apart from the TXT records of ownership. */
  async changesDuring(action: () => Promise<unknown>): Promise<string[]> {
    this.#changes = [];
    await action();
    await this.settle();
    return this.#changes.toSorted();
  }

  close = (): Promise<void> => this.#supervisor.clear(5_000);

  #describe = (what: string) => () => [what, ...this.#log.slice(-5)].join("\n");

  async #readZone() {
    return (await fetch(`${PROVIDER}/records`)).json();
  }

  #spawn(flags: readonly string[], onLine?: (line: string) => void): RunningProcess {
    return this.#supervisor.start({
      command: goProgram("external-dns"),
      args: [`--kubeconfig=${this.#kubeconfig}`, "--policy=sync", ...flags],
      environment: { HOME: this.#folder },
      onLine: (line) => {
        this.#log.push(line.slice(0, 500));
        onLine?.(line);
      },
    });
  }
}
