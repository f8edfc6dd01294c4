export const QUOTED_TEXT = /"(?:[^"\\\n]|\\.)*"|`[^`]*`/g;
const COMMENT = /(?<=^|\s)\/\/.*|\{#[^]*?#\}/;
const STRING_OR_COMMENT = new RegExp(`${QUOTED_TEXT.source}|${COMMENT.source}`, "g");

/** Replaces comments with spaces, so that all offsets stay the same. */
export const blankComments = (text: string): string =>
  text.replaceAll(STRING_OR_COMMENT, (found) => (/^["`]/.test(found) ? found : found.replaceAll(/./g, " ")));
