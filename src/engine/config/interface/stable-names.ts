/** Which names of the bundled libraries are public, and which release introduced a name. */
import { NAMES_BY_RELEASE, PUBLIC_NAMES } from "./stable-names.generated.ts";

const hasWord = (words: string | undefined, word: string): boolean => ` ${words} `.includes(` ${word} `);

/** The position of the first release that recorded this name, or -1. */
export const findRelease = (kind: "snippet" | "route-setting", name: string): number =>
  NAMES_BY_RELEASE.findIndex((names) => hasWord(names[kind], name));

/** An export is named SNIPPET.NAME. */
export const isPublic = (kind: "snippet" | "export", name: string): boolean => hasWord(PUBLIC_NAMES[kind], name);
