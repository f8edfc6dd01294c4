/** Makes VitePress read Markdown as GitHub does. */
import { posix, relative } from "node:path";
import type { MarkdownEnv, MarkdownRenderer } from "vitepress";
import { linkTo, pages, root } from "./pages.ts";

const sourceUrl = process.env["SITE_SOURCE_URL"];

/** Links are relative to the repository's files, which have other paths in the site, or none. */
function resolveLinks(md: MarkdownRenderer): void {
  md.core.ruler.push("resolve-links", ({ tokens, env }) => {
    const { realPath, path } = env as MarkdownEnv;
    const folder = posix.dirname(relative(root, realPath ?? path ?? root));
    const inline = tokens.flatMap((token) => token.children ?? []);
    for (const [index, token] of inline.entries()) {
      const href = token.type === "link_open" ? token.attrGet("href") : null;
      if (href === null || /^([a-z]+:|#)/.test(href)) continue;
      const [target = "", anchor = ""] = href.split(/(?=#)/);
      const file = posix.join(folder, target);
      if (pages.has(file)) token.attrSet("href", linkTo(file) + anchor);
      else if (sourceUrl) token.attrSet("href", `${sourceUrl}/${file}${anchor}`);
      else {
        const close = inline.slice(index).find(({ type }) => type === "link_close")!;
        for (const each of [token, close]) Object.assign(each, { type: "text", content: "" });
      }
    }
  });
}

/** Vue would evaluate the braces of HAPTIC's templates. VitePress protects only code blocks. */
function escapeBraces({ renderer: { rules } }: MarkdownRenderer): void {
  for (const name of ["text", "code_inline"]) {
    const render = rules[name]!;
    rules[name] = (...args) => render(...args).replaceAll("{{", "&#123;&#123;");
  }
}

function drawDiagrams({ renderer: { rules } }: MarkdownRenderer): void {
  const render = rules.fence!;
  rules.fence = (tokens, index, ...rest) => {
    const { info, content } = tokens[index]!;
    return info.trim() === "mermaid"
      ? `<MermaidDiagram source="${encodeURIComponent(content)}" />`
      : render(tokens, index, ...rest);
  };
}

export function readAsGitHub(md: MarkdownRenderer): void {
  md.disable("emoji").use(resolveLinks).use(escapeBraces).use(drawDiagrams);
}
