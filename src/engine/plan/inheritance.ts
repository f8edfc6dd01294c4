/** Finds the `defaults` sections that a section of haproxy.cfg inherits from. */
import { SECTION_KEYWORDS } from "../../common/section-keywords.ts";

export const SECTION_START = new RegExp(String.raw`^(?=[ \t]*(?:${[...SECTION_KEYWORDS].join("|")})(?!\S))`, "m");

const headerOf = (section: string): string[] => section.split(/[#\n]/, 1)[0]!.trim().split(/\s+/);

/** Returns the text of a section, after that of each section that it inherits from. Empty if there is none. */
export function findWithDefaults(config: string, keyword: "backend" | "defaults", name: string): string[] {
  const chain: string[] = [];
  let wanted: { keyword: string; name?: string } = { keyword, name };
  // HAProxy needs a `defaults` section before its first use, so one pass from the end finds them all.
  for (const section of config.split(SECTION_START).reverse()) {
    const [ownKeyword, ...words] = headerOf(section);
    if (ownKeyword !== wanted.keyword || (wanted.name !== undefined && words[0] !== wanted.name)) continue;
    chain.unshift(section);
    if (words.at(-2) === "from") wanted = { keyword: "defaults", name: words.at(-1)! };
    else if (ownKeyword === "backend") wanted = { keyword: "defaults" };
    else break;
  }
  return chain;
}
