/** One line at the end of standard error that says what a command is doing. Only a terminal gets it. */

let isShown = false;

/** Replaces the line. An empty text removes it. */
export function showProgress(text: string): void {
  if (!process.stderr.isTTY || (text === "" && !isShown)) return;
  isShown = text !== "";
  // A line that wraps could not be replaced.
  process.stderr.write(`\r\u001B[K${text.slice(0, (process.stderr.columns || Infinity) - 1)}`);
}

/** Shows `text` until `work` has ended. */
export function withProgress<T>(text: string, work: () => Promise<T>): Promise<T> {
  showProgress(text);
  return work().finally(() => showProgress(""));
}

export function progressBar(done: number, total: number, width = 30): string {
  return `[${"#".repeat(Math.floor((width * done) / total)).padEnd(width, "-")}] ${done}/${total}`;
}
