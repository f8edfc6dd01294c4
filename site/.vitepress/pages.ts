/** The site's pages, their addresses and the sidebar. It needs no package, so that `npm run check docs` can use it. */
import { globSync, readFileSync } from "node:fs";
import { posix, resolve } from "node:path";
import { movedPages } from "./redirects.ts";

export interface SidebarItem {
  readonly text: string;
  readonly link?: string;
  readonly items?: SidebarItem[];
  readonly collapsed?: boolean;
}

export const root = resolve(import.meta.dirname, "../..");

const INDEX = "docs/README.md";
const HOME = "docs/index.md";
const STATECHARTS = "machines/diagrams";
const RENAMED_PAGES = {
  [INDEX]: "contents.md",
  "README.md": "overview.md",
  "CHANGELOG.md": "releases/index.md",
  "CONTRIBUTING.md": "contributing.md",
  "SECURITY.md": "security.md",
};

const find = (pattern: string): string[] => globSync(pattern, { cwd: root }).sort();

/** Files that only point to another page, because a release prints their path. The site redirects instead. */
export const pointerPages: readonly string[] = find(`docs/{${movedPages.join(",")}}.md`);

/** From the path in the repository to the path in the site. */
export const pages: ReadonlyMap<string, string> = new Map([
  ...find("docs/**/*.md")
    .filter((file) => !pointerPages.includes(file))
    .map((file) => [file, file.replace("docs/", "").replace("README.md", "index.md")] as const),
  ...find(`${STATECHARTS}/*.md`).map((file) => [file, file.replace(STATECHARTS, "statecharts")] as const),
  ...Object.entries(RENAMED_PAGES),
]);

export const linkTo = (file: string): string => `/${pages.get(file)}`.replace(/(?<=\/)index\.md$/, "");

/** Reads the link that starts each table row or list item. `groupStart` matches the lines that name groups. */
function readIndex(index: string, groupStart: RegExp): SidebarItem[] {
  const items: SidebarItem[] = [];
  let group = items;
  for (const line of readFileSync(resolve(root, index), "utf8").split("\n")) {
    const [, title] = groupStart.exec(line) ?? [];
    const [, text, target] = /^(?:\| |- )\[(.+?)\]\((.+?)\)/.exec(line) ?? [];
    if (text !== undefined && target !== undefined) {
      group.push(toItem(text.replaceAll("`", ""), posix.join(posix.dirname(index), target)));
    } else if (title !== undefined) {
      group = [];
      items.push({ text: title, collapsed: items.length > 0 || index !== INDEX, items: group });
    }
  }
  // An index may have other tables and headings.
  return items.filter((item) => item.link !== undefined || item.items?.length);
}

function toItem(text: string, file: string): SidebarItem {
  const link = linkTo(file);
  return link.endsWith("/") ? { text, link, collapsed: true, items: readIndex(file, /^\| (.+?) \|/) } : { text, link };
}

export function buildSidebar(): SidebarItem[] {
  const statecharts = find(`${STATECHARTS}/*.md`).map((file) => toItem(posix.basename(file, ".md"), file));
  return [...readIndex(INDEX, /^## (.+)/), { text: "Statecharts", collapsed: true, items: statecharts }];
}

export function findUnlistedPages(): string[] {
  const linksOf = (items: readonly SidebarItem[]): unknown[] =>
    items.flatMap((item) => [item.link, ...linksOf(item.items ?? [])]);
  const listed = new Set(linksOf(buildSidebar()));
  return [...pages.keys()].filter((file) => file !== HOME && file !== INDEX && !listed.has(linkTo(file)));
}

/** The anchor that GitHub gives a heading. */
export function anchorOf(heading: string): string {
  return heading
    .trim()
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N} _-]/gu, "")
    .replaceAll(" ", "-");
}
