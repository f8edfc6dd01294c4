/** Bounds the number of concurrent tasks. */
import { mergeMap, Subject } from "rxjs";

export type Limiter = <T>(task: () => Promise<T>) => Promise<T>;

/** Tasks start in the order of their arrival. */
export function createLimiter(concurrency: number): Limiter {
  const tasks = new Subject<() => Promise<void>>();
  // A task's error goes to its caller, never into the stream.
  tasks.pipe(mergeMap((run) => run(), concurrency)).subscribe({ error: () => {} });
  return (task) =>
    new Promise((resolve, reject) => tasks.next(() => Promise.resolve().then(task).then(resolve, reject)));
}
