/** The Request panel: sends a request through the edited configuration, and shows its trace. */
import type { SourceFile } from "../protocol.ts";
import type { RequestForm, RequestResult } from "../request-protocol.ts";
import { sendRequest } from "./client.ts";
import { createRow, element } from "./dom.ts";

function describe({ summary, trace, assertion }: RequestResult): HTMLElement[] {
  const rows = [createRow(summary, assertion === undefined ? "error" : "summary"), createRow(trace)];
  if (assertion === undefined) return rows;
  return [...rows, createRow("As an assertion of a validation test:", "muted"), createRow(assertion, "assertion")];
}

export class RequestPanel {
  readonly #form = element("request-form") as HTMLFormElement;
  readonly #result = element("request-result");
  readonly #files: () => readonly SourceFile[];
  #running = new AbortController();

  constructor(files: () => readonly SourceFile[]) {
    this.#files = files;
    this.#form.addEventListener("submit", (event) => {
      event.preventDefault();
      void this.#send();
    });
  }

  /** Dims the result, which belongs to earlier files. */
  markStale(): void {
    this.#running.abort();
    this.#result.classList.add("stale");
  }

  async #send(): Promise<void> {
    this.markStale();
    const { signal } = (this.#running = new AbortController());
    const form = Object.fromEntries(new FormData(this.#form)) as RequestForm;
    const result = await sendRequest(this.#files(), form, signal).catch((error: unknown) => ({
      summary: `not sent: ${String(error)}`,
      trace: "",
    }));
    if (signal.aborted) return;
    this.#result.replaceChildren(...describe(result));
    this.#result.classList.remove("stale");
  }
}
