/** Sends requests to every pod without pause, and compares each response with the edits that are under way. */
import { setTimeout as sleep } from "node:timers/promises";
import { type Answer, ask, awaitAnswers } from "../answers.ts";
import type { Installation } from "./installation.ts";

interface Expectation {
  readonly final: Answer;
  /** Also allowed until the pods have settled. */
  readonly meanwhile: readonly Answer[];
  /** The pods that have enforced the guard or the deletion. They must never serve the request again. */
  readonly guarding: Set<string>;
}

const isServed = (answer: Answer): boolean => answer === "blue" || answer === "green";

export class Traffic {
  responses = 0;
  readonly #cluster: Installation;
  readonly #expected = new Map<string, Expectation>();
  readonly #violations = new Map<string, number>();

  constructor(cluster: Installation) {
    this.#cluster = cluster;
  }

  get violations(): string[] {
    return [...this.#violations].map(([text, count]) => `${text} (${count} times)`);
  }

  /** Call this before the edit. The request's earlier answers stay allowed until the pods have settled. */
  expect(request: string, final: Answer, ...meanwhile: Answer[]): void {
    const before = this.#expected.get(request);
    const earlier = before === undefined ? [] : [before.final, ...before.meanwhile];
    this.#expected.set(request, { final, meanwhile: [...earlier, ...meanwhile], guarding: new Set() });
  }

  forget(request: string): void {
    this.#expected.delete(request);
  }

  /** Waits until every edit has taken effect on every pod. */
  async settle(): Promise<void> {
    const finals = [...this.#expected].map(([request, { final }]) => [request, final]);
    await awaitAnswers(this.#cluster, Object.fromEntries(finals));
  }

  /** Runs `work` under traffic, until the pods have settled after it. */
  async during(incident: string, work: () => Promise<void>): Promise<void> {
    const ended = new AbortController();
    const clients = this.#cluster.pods.map(async ({ address }) => {
      while (!ended.signal.aborted) {
        for (const request of this.#expected.keys()) await this.#check(incident, address, request);
        await sleep(40);
      }
    });
    try {
      await work();
      await this.settle();
    } catch (error) {
      throw new Error([`${incident}: ${String(error)}`, ...this.violations].join("\n"), { cause: error });
    } finally {
      ended.abort();
      await Promise.all(clients);
    }
    for (const [request, expected] of this.#expected) this.#expected.set(request, { ...expected, meanwhile: [] });
  }

  async #check(incident: string, pod: string, request: string): Promise<void> {
    const answer = await ask(pod, request).catch(String);
    const expected = this.#expected.get(request);
    if (expected === undefined) return;
    this.responses += 1;
    const { final, meanwhile, guarding } = expected;
    const allowed = [final, ...meanwhile].filter((each) => !(guarding.has(pod) && isServed(each)));
    if (answer === 403 || (answer === 404 && final === 404)) guarding.add(pod);
    if (allowed.includes(answer)) return;
    const text = `${incident}: ${request} got ${answer} instead of ${[...new Set(allowed)].join(" or ")}`;
    this.#violations.set(text, (this.#violations.get(text) ?? 0) + 1);
  }
}
