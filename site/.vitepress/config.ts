import { globSync, readFileSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { defineConfig } from "vitepress";
import { readAsGitHub } from "./github-markdown.ts";
import { anchorOf, buildSidebar, linkTo, pages, pointerPages, root } from "./pages.ts";
import { findNewAddress, movedPages, toUrl } from "./redirects.ts";
import { processTerm, tokenizePage } from "./search/terms.ts";

const site = resolve(root, "site");
const otherPages = globSync("{charts,examples,src,test,tools}/**/*.md", { cwd: root });

/** Each is a copy of the page for 404, whose script redirects with the anchor. Without scripts, the anchor is lost. */
function writeRedirectPages(folder: string, base: string): void {
  const emptyPage = readFileSync(resolve(folder, "404.html"), "utf8");
  for (const page of movedPages) {
    const url = toUrl(base, findNewAddress(page)!);
    const fallback = `<noscript><meta http-equiv="refresh" content="0; url=${url}"></noscript>`;
    writeFileSync(resolve(folder, `${page}.html`), emptyPage.replace("</head>", `${fallback}</head>`));
  }
}

export default defineConfig({
  title: "HAPTIC",
  description: "Template-driven HAProxy ingress and gateway controller for Kubernetes",
  base: process.env["SITE_BASE"] || "/",
  srcDir: root,
  srcExclude: [...otherPages, ...pointerPages, "site", "release", "coverage"],
  outDir: resolve(site, "dist"),
  cacheDir: resolve(site, "node_modules/.cache"),
  rewrites: Object.fromEntries(pages),
  buildEnd: ({ outDir, site: { base } }) => writeRedirectPages(outDir, base),
  ignoreDeadLinks: "localhostLinks",
  metaChunk: true,
  head: [["link", { rel: "icon", href: "data:," }]],
  markdown: {
    anchor: { slugify: anchorOf },
    attrs: { disable: true },
    languageAlias: { template: "jinja", output: "log", failure: "log", problem: "log", promql: "log" },
    languages: ["jinja", "log"],
    config: readAsGitHub,
  },
  themeConfig: {
    nav: [
      { text: "Get started", link: linkTo("docs/getting-started.md") },
      { text: "Recipes", link: linkTo("docs/recipes/README.md") },
      { text: "Troubleshooting", link: linkTo("docs/guides/troubleshooting.md") },
      { text: "Release notes", link: linkTo("CHANGELOG.md") },
    ],
    sidebar: buildSidebar(),
    outline: [2, 3],
    search: {
      provider: "local",
      options: {
        detailedView: true,
        miniSearch: { options: { tokenize: tokenizePage, processTerm } },
      },
    },
  },
  vite: {
    plugins: [
      {
        // VitePress passes search options to the page as text, so they can neither import a stemmer nor reorder results.
        name: "search-ranking",
        enforce: "pre",
        resolveId: (id, importer) =>
          id === "minisearch" && importer?.includes("VPLocalSearchBox")
            ? resolve(site, ".vitepress/search/ranking.ts")
            : undefined,
      },
      {
        // The pages are outside this folder, so they cannot find Vue. The code that prerenders them runs inside it.
        name: "external-vue",
        enforce: "pre",
        resolveId: (id, _importer, { ssr }) => (ssr && /^vue(\/|$)/.test(id) ? { id, external: true } : undefined),
      },
    ],
    build: { assetsInlineLimit: 0, chunkSizeWarningLimit: 3000 },
  },
});
