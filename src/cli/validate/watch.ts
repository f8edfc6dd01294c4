/** Repeats a task when input files change. */
import { statSync, watch } from "node:fs";
import { basename, dirname } from "node:path";
import { concatMap, debounceTime, fromEvent, lastValueFrom, merge, Observable, startWith, takeUntil, tap } from "rxjs";

/** Editors save a file in several steps. */
const DEBOUNCE_MS = 100;

/** A file is watched through its directory, because editors replace files by renaming. */
function changesOf(path: string): Observable<void> {
  const isDirectory = statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
  return new Observable((subscriber) => {
    const watcher = watch(isDirectory ? path : dirname(path), (_, name) => {
      if (isDirectory ? /\.(ya?ml|json)$/.test(name ?? "") : name === basename(path)) subscriber.next();
    });
    watcher.on("error", (error) => subscriber.error(error));
    return () => watcher.close();
  });
}

/** Runs `task` now and after each change, until `stop`. A change aborts the run in progress. */
export async function watchFiles(
  paths: readonly string[],
  stop: AbortSignal,
  task: (signal: AbortSignal) => Promise<void>,
): Promise<void> {
  let current = new AbortController();
  await lastValueFrom(
    merge(...paths.map(changesOf)).pipe(
      startWith(undefined),
      debounceTime(DEBOUNCE_MS),
      takeUntil(fromEvent(stop, "abort")),
      tap(() => current.abort()),
      concatMap(() => {
        current = new AbortController();
        return task(AbortSignal.any([stop, current.signal]));
      }),
    ),
    { defaultValue: undefined },
  );
}
