// npm's `prepare` hook: builds dist/ for `npm pack` and for installs from git. Plain JavaScript, because a fresh clone
// does not have Node 24 yet.
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";

// On Windows, `npm` is a batch file that only a shell can start. Other package managers also set npm_execpath.
const script = process.env.npm_execpath;
const [program, ...prefix] = script?.endsWith("npm-cli.js") ? [process.execPath, script] : ["npm"];

// Output goes to stderr: scripts read the tarball's name from the stdout of `npm pack`.
const npm = (...args) =>
  execFileSync(program, [...prefix, ...args, "--global=false", "--dry-run=false"], { stdio: ["ignore", 2, 2] });

// `npm ci`, `npm exec` and `npm link` use the checkout, which runs from its sources.
if (!["ci", "exec", "link"].includes(process.env.npm_command)) {
  if (!existsSync("node_modules/esbuild")) npm("ci", "--ignore-scripts", "--include=dev", "--include=optional");
  npm("run", "build");
}
