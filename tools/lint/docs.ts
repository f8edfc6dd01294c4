/** Checks that the documentation matches the code: error codes, links and commands. `npm run check docs`. */
import { existsSync, globSync, readFileSync, statSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { anchorOf, findUnlistedPages } from "../../site/.vitepress/pages.ts";
import { commands } from "../../src/cli/program/commands.ts";
import { buildProgram } from "../../src/cli/program/program.ts";

const root = resolve(import.meta.dirname, "../..");
const read = (path: string): string => readFileSync(join(root, path), "utf8");
const program = await buildProgram(commands);
const problems: string[] = [];

/** Checks that every error code has exactly one row in docs/reference/errors.md, and that every row is for a code. */
function checkErrors(): void {
  const inCode = [...read("src/common/errors.ts").matchAll(/"(HAPTIC_E_[A-Z0-9_]+)"/g)].map(([, code]) => code!);
  const inDocs = [...read("docs/reference/errors.md").matchAll(/^\| `(HAPTIC_E_[A-Z0-9_]+)` \|(.*)\|$/gm)];
  const documented = inDocs.map(([, code]) => code!);
  for (const code of new Set(inCode)) {
    if (!documented.includes(code)) {
      problems.push(`docs/reference/errors.md: no row for ${code} of src/common/errors.ts`);
    }
  }
  for (const code of new Set(documented)) {
    if (!inCode.includes(code)) problems.push(`docs/reference/errors.md: ${code} is not in src/common/errors.ts`);
    if (documented.filter((other) => other === code).length > 1) {
      problems.push(`docs/reference/errors.md: ${code} has two rows`);
    }
  }
  for (const [, code, rest] of inDocs) {
    if (rest!.split(/(?<!\\)\|/).filter((cell) => cell.trim() !== "").length !== 2) {
      problems.push(`docs/reference/errors.md: the row of ${code} needs a meaning and what to do`);
    }
  }
}

function checkTarget(source: string, file: string, anchor: string | undefined): void {
  if (!existsSync(join(root, file))) {
    problems.push(`${source}: the link to ${file} is broken`);
  } else if (anchor !== undefined && statSync(join(root, file)).isFile()) {
    const headings = [...read(file).matchAll(/^#+ (.*)$/gm)].map(([, heading]) => anchorOf(heading!));
    if (!headings.includes(anchor)) problems.push(`${source}: ${file} has no heading #${anchor}`);
  }
}

/** Checks that relative links lead to files and headings that exist. */
function checkLinks(page: string): void {
  const text = read(page)
    .replaceAll(/^(```+|~~~+)[\s\S]*?^\1/gm, "")
    .replaceAll(/`[^`\n]*`/g, "");
  for (const [, target] of text.matchAll(/\]\(([^)\s]+)\)/g)) {
    if (/^[a-z]+:/.test(target!)) continue;
    const [path, anchor] = target!.split("#") as [string, string | undefined];
    checkTarget(page, path === "" ? page : join(dirname(page), path), anchor);
  }
}

/** Checks the pages that messages, chart notes and comments name, as `PAGE#ANCHOR` or `"Heading" in PAGE`. */
function checkProductLinks(): void {
  const files = globSync("{src,machines,charts,crds,examples,bin}/**/*.{ts,js,mjs,yaml,tpl,txt,lua}", { cwd: root });
  for (const file of files) {
    for (const [, heading, page, anchor] of read(file).matchAll(
      /(?:"([^"]+)" in )?(?<![\w/])(docs\/[\w./-]+\.md)(?:#([\w-]+))?/g,
    )) {
      checkTarget(file, page!, heading === undefined ? anchor : anchorOf(heading));
    }
  }
}

/** Checks that each `npm run X` and `haptic X` in a page is a command that exists, and uses only flags in its help. */
function checkCommands(page: string, scripts: ReadonlySet<string>): void {
  const text = read(page);
  for (const [, script] of text.matchAll(/\bnpm (?:run (?:-s )?)([a-z][a-z:-]*)/g)) {
    // Entries of earlier releases name the scripts of their time.
    if (!scripts.has(script!) && !page.startsWith("docs/releases/")) {
      problems.push(`${page}: package.json has no script ${JSON.stringify(script)}`);
    }
  }
  if (/\bnpx haptic\b/.test(text)) {
    problems.push(`${page}: write \`npx --no -- haptic\`, because npm's package of that name is another project`);
  }
  const code = [...text.matchAll(/^```[a-z]*\n([\s\S]*?)^```/gm), ...text.matchAll(/`([^`\n]+)`/g)].map(
    ([, body]) => body!,
  );
  for (const [, command, flags] of code
    .join("\n")
    .replaceAll(/\bhaptic container((?: --\S+ \S+)*) (?=[a-z])/g, "haptic container$1; haptic ")
    .matchAll(/(?:^|[\s/])(?:haptic|bin\/haptic\.mjs) ([a-z][a-z-]*)([^\n|;&#]*)/gm)) {
    if (command === "help") continue;
    const found = program.commands.find((each) => each.name() === command);
    if (found === undefined) {
      problems.push(`${page}: there is no command \`haptic ${command}\``);
      continue;
    }
    const known = new Set([found, ...found.commands].flatMap(({ options }) => options.map(({ long }) => long)));
    for (const [, flag] of flags!.matchAll(/--([a-z][a-z-]*)/g)) {
      if (!known.has(`--${flag}`) && flag !== "help") {
        problems.push(`${page}: \`haptic ${command}\` has no flag --${flag}`);
      }
    }
  }
}

/**
 * Checks for text that must not be published, such as the hosts of package registries or paths of a developer's
 * machine.
 */
function checkWords(): void {
  const forbidden: readonly (readonly [RegExp, string])[] = [
    [/registry\.npmjs|npmmirror|artifactory|"resolved":\s*"/i, "a package registry"],
    [/(?:^|[\s"'`(])\/work\//m, "a path of one machine"],
    [/\bissue #?\d+\b|\bthe lead\b|\bowner [A-H]\b|\bsub-?agents?\b/i, "how the work is organised"],
    [/\bT[O]DO\b|\bF[I]XME\b/, "unfinished work"],
  ];
  const files = globSync("**/*", {
    cwd: root,
    exclude: (path) => ["node_modules", ".git", "dist", "coverage", "LICENSE", ".haptic"].includes(basename(path)),
  });
  for (const file of files.concat(globSync([".ci/*", "tools/**"], { cwd: root }), [".npmrc"])) {
    if (file === "tools/lint/docs.ts" || !existsSync(join(root, file)) || !statSync(join(root, file)).isFile()) {
      continue;
    }
    const text = read(file);
    for (const [pattern, description] of forbidden) {
      const found = pattern.exec(text);
      if (found !== null && !/\.(svg|sum)$/.test(file)) {
        problems.push(
          `${file}:${text.slice(0, found.index).split("\n").length}: names ${description} (${found[0].trim()})`,
        );
      }
    }
  }
}

const pages = [
  ...globSync("*.md", { cwd: root }),
  ...globSync("{docs,examples,machines}/**/*.md", { cwd: root }),
].sort();
const scripts = new Set(Object.keys((JSON.parse(read("package.json")) as { scripts: Record<string, string> }).scripts));
checkErrors();
checkWords();
checkProductLinks();
for (const page of findUnlistedPages()) {
  problems.push(`${page}: no index lists it. Add it to docs/README.md, or to the README of its folder`);
}
for (const page of pages) {
  checkLinks(page);
  checkCommands(page, scripts);
}
for (const problem of problems) process.stdout.write(`${problem}\n`);
process.stdout.write(
  problems.length === 0 ? `${pages.length} pages agree with the code\n` : `${problems.length} problems\n`,
);
process.exitCode = problems.length === 0 ? 0 : 1;
