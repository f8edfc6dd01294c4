/** Replaces the progress line. Does nothing unless standard error is a terminal. */
export function showProgress(text: string): void {
  if (process.stderr.isTTY) process.stderr.write(`\r\u001B[K${text}`);
}

export function progressBar(done: number, total: number, width = 30): string {
  return `[${"#".repeat(Math.floor((width * done) / total)).padEnd(width, "-")}] ${done}/${total}`;
}
