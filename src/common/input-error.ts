/** Invalid input files or templates. Each problem has a `text` for terminals, and more fields for `-o json`. */
export class InputError extends Error {
  readonly problems: readonly { readonly text: string }[];

  constructor(problems: InputError["problems"]) {
    super(listing(problems));
    this.problems = problems;
  }
}

/** One problem per line, with a blank line after multi-line problems. Several templates may report the same one. */
export function listing(problems: InputError["problems"]): string {
  return [...new Set(problems.map(({ text }) => `${text}\n${text.includes("\n") ? "\n" : ""}`))].join("");
}
