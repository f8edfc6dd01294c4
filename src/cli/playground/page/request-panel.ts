/** The Request panel: sends a request through the edited configuration, and shows its trace. */
import type { RequestForm, RequestResult, SourceFile } from "../protocol.ts";
import { stream } from "./client.ts";
import { createRow, element } from "./dom.ts";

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
    // A browser leaves the last line feed out of a selection, so the test would run into the line below it.
    document.addEventListener("copy", (event) => {
      const test = this.#result.querySelector(".test")?.textContent;
      if (!test || getSelection()?.toString().trim() !== test.trim()) return;
      event.clipboardData?.setData("text/plain", test);
      event.preventDefault();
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
    const body = { files: this.#files(), form: Object.fromEntries(new FormData(this.#form)) as RequestForm };
    try {
      for await (const result of stream<RequestResult>("request", body, signal)) this.#show(result);
    } catch (error) {
      if (!signal.aborted) this.#show({ summary: `not sent: ${String(error)}`, trace: "" });
    }
  }

  #show({ summary, trace, advice = "", test = "" }: RequestResult): void {
    const heading = createRow(summary, advice === "" ? "error" : "summary");
    this.#result.replaceChildren(heading, createRow(trace), createRow(advice, "muted"), createRow(test, "test"));
    this.#result.classList.remove("stale");
  }
}
