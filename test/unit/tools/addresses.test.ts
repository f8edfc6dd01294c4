// runner: tier ci
// Addresses that users have from a release still lead somewhere. The test reads docs/**/*.md.
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { anchorOf, pages, root } from "../../../site/.vitepress/pages.ts";
import { findNewAddress } from "../../../site/.vitepress/redirects.ts";
import { RELEASES as STEPS } from "../../../src/cli/preflight/upgrade-steps.generated.ts";
import { listPages, releaseSource } from "../../parts/release-source.ts";
import { LAST_RELEASE, RELEASES } from "../../support/releases.ts";

/** As on GitHub and in the site, a repeated heading gets a number. */
function readAnchors(file: string): string[] {
  const text = readFileSync(file, "utf8").replaceAll(/^ *```.*?^ *```$/gms, "");
  const anchors = Array.from(text.matchAll(/^#+ (.*)$/gm), ([, heading]) => anchorOf(heading));
  return anchors.map((anchor, index) => {
    const earlier = anchors.slice(0, index).filter((each) => each === anchor).length;
    return earlier === 0 ? anchor : `${anchor}-${earlier}`;
  });
}

/** The addresses of a page and of its headings, such as `guides/jwt#settings`. */
function listAddresses(file: string, pathInSite: string): string[] {
  const page = pathInSite.replace(/\.md$/, "");
  return [page, ...readAnchors(file).map((anchor) => `${page}#${anchor}`)];
}

const source = await releaseSource(LAST_RELEASE);
const current = new Set([...pages].flatMap(([file, path]) => listAddresses(join(root, file), path)));

test("each page and heading of the last release's site exists, or is redirected to one that does", () => {
  const released = listPages(source, "{.,docs/**}").flatMap((file) => {
    const path = pages.get(file) ?? relative("docs", file);
    return listAddresses(join(source, file), path);
  });
  assert.ok(released.length > 1000);
  assert.equal(
    released.filter((address) => !current.has(findNewAddress(address) ?? address)),
    [],
  );
});

test("no redirect hides a page or heading that exists", () => assert.equal([...current].filter(findNewAddress), []));

for (const [version, commit] of Object.entries(RELEASES)) {
  test(`the pages and headings that ${version} prints are in the repository`, () => {
    const search = ["grep", "--text", "-h", "docs/", commit, "--", "src", "machines", "charts", "crds"];
    const lines = execFileSync("git", search, { cwd: root, encoding: "utf8" }).split("\n");
    const code = lines.filter((line) => !/^\s*(\/\/|\/?\*|#)/.test(line)).join("\n");
    const printed = [...code.matchAll(/(?:"([^"]+)" in )?(?<![\w/])(docs\/[\w./-]+\.md)(?:#([\w-]+))?/g)];
    assert.ok(printed.length > 0);
    const missing = printed.filter(([, heading, page, anchor]) => {
      if (!existsSync(join(root, page))) return true;
      const wanted = heading === undefined ? anchor : anchorOf(heading);
      return wanted !== undefined && !readAnchors(join(root, page)).includes(wanted);
    });
    assert.equal(
      missing.map(([text]) => text),
      [],
    );
  });
}

test("haptic preflight has the last release's steps, and the page that it names for each version exists", async () => {
  const released = await import(join(source, "src/cli/preflight/upgrade-steps.generated.ts"));
  const withoutPage = ({ version, steps }) => ({ version, steps });
  assert.equal(STEPS.slice(0, released.RELEASES.length).map(withoutPage), released.RELEASES.map(withoutPage));
  assert.equal(
    STEPS.filter(({ page }) => !current.has(page.replaceAll(/^docs\/|\.md/g, ""))),
    [],
  );
});

test.run();
