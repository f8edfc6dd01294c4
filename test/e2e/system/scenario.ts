/**
 * Generates and runs scenarios. A step is `EDIT:TENANT` or `DISRUPTION`. With a trailing `!`, the next step follows without waiting
 * for the system.
 */
import { generator } from "../../support/random.ts";
import { awaitAnswers, type Expected, readAnswers, whileAnswering } from "./answers.ts";
import { clusterObjects, endpoints, ingress, tenant, workload } from "./objects.ts";
import { DISRUPTIONS, EDITS, submit, Tenant, TENANTS } from "./steps.ts";
import { System } from "./system.ts";

export function generate(seed: number, length = 20): string[] {
  const random = generator(seed);
  const pick = (items: readonly string[]): string => items[Math.floor(random() * items.length)]!;
  return Array.from({ length }, (_, index) => {
    if (random() < 0.25) return pick(Object.keys(DISRUPTIONS));
    return `${pick(Object.keys(EDITS))}:${pick(TENANTS)}${random() < 0.25 && index < length - 1 ? "!" : ""}`;
  });
}

class Run {
  readonly system = new System();
  readonly #tenants = new Map(TENANTS.map((name) => [name, new Tenant(name)]));
  /** Requests that every pod has refused. They must never be served again. */
  #guarded: Expected = {};
  /** The responses after the last step, or undefined while an edit may still be in progress. */
  #answers: Expected | undefined;
  #changes = 0;

  async start(): Promise<void> {
    const tenants = await Promise.all(TENANTS.map(tenant));
    await this.system.start([...(await clusterObjects()), ...tenants.flat(), ...workload("healthy")]);
    await this.#verify();
  }

  async step(step: string): Promise<void> {
    const { system } = this;
    const [name, owner] = step.replace("!", "").split(":") as [string, string?];
    const unchanged = owner === undefined ? this.#answers : undefined;
    this.#answers = undefined;
    await whileAnswering(system, { ...this.#guarded, ...unchanged }, async () => {
      await (owner === undefined ? DISRUPTIONS[name]!(system) : EDITS[name]!(system, this.#tenants.get(owner)!));
      if (!step.endsWith("!")) await this.#verify();
      if (unchanged !== undefined) await readAnswers(system, unchanged);
    });
  }

  /** A healthy tenant moves its endpoints and its host. Then every tenant must get what the model allows. */
  async #verify(): Promise<void> {
    const { system } = this;
    const tenants = [...this.#tenants.values()];
    const host = `healthy-${++this.#changes}.test`;
    const color = this.#changes % 2 === 0 ? "blue" : "green";
    system.put(endpoints("healthy", color));
    await submit(system, ingress("healthy", "site", ["/"], {}, { host }), /^admitted$/);
    const expected = Object.assign({ [`${host}/`]: color }, ...tenants.map((each) => each.expected()));
    await awaitAnswers(system, expected);
    await system.settle();
    const { [`${host}/`]: _healthy, ...answers } = await awaitAnswers(system, expected);
    this.#answers = answers;
    this.#guarded = Object.assign({}, ...tenants.map((each) => each.guarded()));
    for (const each of tenants) each.issued = each.issued.slice(-1);
  }
}

export interface Violation {
  /** The steps up to the failing one. */
  readonly steps: readonly string[];
  readonly message: string;
}

export async function runScenario(steps: readonly string[]): Promise<Violation | undefined> {
  const run = new Run();
  let count = 0;
  try {
    await run.start();
    for (const step of steps) await run.step(++count === steps.length ? step.replace("!", "") : step);
    return undefined;
  } catch (error) {
    return { steps: steps.slice(0, count), message: error instanceof Error ? error.message : String(error) };
  } finally {
    await run.system.close();
  }
}
