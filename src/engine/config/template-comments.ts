const STRING_OR_COMMENT = /"(?:[^"\\\n]|\\.)*"|`[^`]*`|(?<=^|\s)\/\/.*|\{#[^]*?#\}/g;

/** Replaces comments with spaces, so that all offsets stay the same. */
export const blankComments = (text: string): string =>
  text.replaceAll(STRING_OR_COMMENT, (found) => (/^["`]/.test(found) ? found : found.replaceAll(/./g, " ")));
