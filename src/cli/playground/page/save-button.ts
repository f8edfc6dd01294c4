/** The Save button, which writes the current tab to the file that it came from. */
import type { Workspace } from "../protocol.ts";
import { saveFile } from "./client.ts";
import { element } from "./dom.ts";
import type { Editor } from "./editor.ts";

export class SaveButton {
  readonly #button = element("save") as HTMLButtonElement;
  readonly #editor: Editor;
  readonly #workspace: () => Workspace;
  #isSaving = false;

  constructor(editor: Editor, workspace: () => Workspace) {
    this.#editor = editor;
    this.#workspace = workspace;
    this.#button.addEventListener("click", () => void this.#save());
    document.addEventListener("keydown", (event) => {
      if (event.key !== "s" || !(event.ctrlKey || event.metaKey) || this.#button.hidden) return;
      event.preventDefault();
      this.#button.click();
    });
  }

  update(): void {
    const { name, text } = this.#editor.currentFile;
    const { files, writable } = this.#workspace();
    const isSaved = files.some((file) => file.name === name && file.text === text);
    this.#button.hidden = !writable.includes(name);
    this.#button.disabled = isSaved || this.#isSaving;
    this.#button.textContent = isSaved ? "Saved" : "Save";
  }

  async #save(): Promise<void> {
    const workspace = this.#workspace();
    const edited = this.#editor.currentFile;
    const previous = workspace.files.find(({ name }) => name === edited.name)!.text;
    this.#isSaving = true;
    this.update();
    try {
      await saveFile({ ...edited, previous });
      workspace.files = workspace.files.map((file) => (file.name === edited.name ? edited : file));
    } catch (error) {
      alert(`${edited.name} was not saved. ${(error as Error).message}`);
    }
    this.#isSaving = false;
    this.update();
  }
}
