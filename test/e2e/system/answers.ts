/**
 * Sends requests to every HAProxy pod. A request is written as `HOST/PATH`, `HOST/PATH API_KEY`,
 * `HOST/PATH USER:PASSWORD` or `tls HOST`.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { send } from "../../libraries/harness/index.ts";
import { eventually, type System } from "./system.ts";

/** The backend that responded, else the status. For `tls HOST`, the certificate's common name. */
export type Answer = string | number;
/** A list allows any of its answers. */
export type Expected = Record<string, Answer | readonly Answer[]>;

const headersFor = (credential: string): object =>
  credential.includes(":") ? { authorization: `Basic ${btoa(credential)}` } : { "x-api-key": credential };

export async function ask(address: string, request: string): Promise<Answer> {
  const [target, argument] = request.split(" ") as [string, string?];
  if (target === "tls") return (await send(address, { host: argument, tls: true })).certificate!;
  const [, host, port, path] = /^([^/:]*)(?::(\d+))?(.*)$/.exec(target)!;
  const headers = argument === undefined ? {} : headersFor(argument);
  return (await send(address, { host, path, headers, ...(port && { port: Number(port) }) })).outcome;
}

export const isAllowed = (answer: Answer, allowed: Expected[string]): boolean => [allowed].flat().includes(answer);

/** Rejects at the first answer that is not expected, or that differs between pods. */
export async function readAnswers({ pods }: System, expected: Expected): Promise<Record<string, Answer>> {
  const answers: Record<string, Answer> = {};
  for (const [request, allowed] of Object.entries(expected)) {
    const found = await Promise.all(pods.map(({ address }) => ask(address, request)));
    if (new Set(found).size > 1 || !isAllowed(found[0]!, allowed)) {
      throw new Error(`${request} gets ${found.join(" and ")}, expected ${[allowed].flat().join(" or ")}`);
    }
    answers[request] = found[0]!;
  }
  return answers;
}

export const awaitAnswers = (system: System, expected: Expected) =>
  eventually("every pod gives the expected answers", () => readAnswers(system, expected));

/** Runs `work` while requesting `expected` in a loop, and rejects if an answer was ever a different one. */
export async function whileAnswering<T>(system: System, expected: Expected, work: () => Promise<T>): Promise<T> {
  let isDone = false;
  let violation: string | undefined;
  const watch = async (): Promise<void> => {
    for (const [request, allowed] of Object.entries(expected)) {
      for (const pod of system.pods.slice()) {
        const answer = await ask(pod.address, request).catch(String);
        if (!isAllowed(answer, allowed) && system.pods.includes(pod)) {
          violation ??= `${request} got ${answer}, expected ${[allowed].flat().join(" or ")} at all times`;
        }
      }
      if (!isDone) await sleep(25);
    }
    await sleep(1);
    if (!isDone) await watch();
  };
  const watching = watch();
  const [outcome] = await Promise.allSettled([work()]);
  isDone = true;
  await watching;
  if (violation !== undefined) throw new Error(violation);
  if (outcome.status === "rejected") throw outcome.reason;
  return outcome.value;
}
