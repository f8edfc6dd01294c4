#!/usr/bin/env node
// Starts HAPTIC under Node 24 or newer, whichever Node runs this file. This file and node-flags.mjs are plain
// JavaScript that Node 12 can parse, so that an old Node can report what is missing.
import { spawn, spawnSync } from "child_process";
import { existsSync } from "fs";
import { createRequire } from "module";
import os from "os";
import { dirname, join } from "path";
import { fileURLToPath } from "url";
import { nodeFlags, withJemalloc, withMallocSettings } from "./node-flags.mjs";

const { homedir } = os;
const NEEDED_MAJOR = 24;
const INSTALL_ADVICE = `Install Node ${NEEDED_MAJOR} (for example \`nvm install ${NEEDED_MAJOR}\`), or set HAPTIC_NODE to its path.`;
// For `haptic diff`, 1 means that it found a change.
const FAILURE = process.argv[2] === "diff" ? 2 : 1;
const home = dirname(dirname(fileURLToPath(import.meta.url)));

/** Major version of a Node binary, 0 when it cannot be run. */
function majorOf(binary) {
  const answer = spawnSync(binary, ["-p", "process.versions.node"], { encoding: "utf8", timeout: 120000 });
  return answer.status === 0 ? parseInt(answer.stdout, 10) || 0 : 0;
}

/** The binary that the npm package node-linux-ARCH ships, if npm installed it. */
function packagedNode() {
  try {
    const manifest = createRequire(import.meta.url).resolve("node-linux-" + process.arch + "/package.json");
    const binary = join(dirname(manifest), "bin", "node");
    return existsSync(binary) ? binary : undefined;
  } catch {
    return undefined;
  }
}

/** Chooses the Node binary to run with. Adds the candidates that it tries to `seen`, for the error message. */
function chooseNode(seen) {
  const wished = process.env.HAPTIC_NODE;
  if (wished) {
    const major = majorOf(wished);
    seen.push("HAPTIC_NODE=" + wished + " (" + (major ? "Node " + major : "cannot be run") + ")");
    return major >= NEEDED_MAJOR ? wished : undefined;
  }
  const own = parseInt(process.versions.node, 10);
  if (own >= NEEDED_MAJOR) return process.execPath;
  seen.push(process.execPath + " (Node " + own + ")");
  seen.push("npm package node-linux-" + process.arch + " (not installed)");
  return packagedNode();
}

function fail(lines) {
  process.stderr.write(lines.join("\n") + "\n");
  process.exit(FAILURE);
}

const seen = [];
const node = chooseNode(seen);
if (!node) {
  const hasNodePackage = process.platform === "linux" && ["x64", "arm64"].includes(process.arch);
  fail(
    ["haptic: needs Node " + NEEDED_MAJOR + " or newer, and found none. Looked at:"]
      .concat(seen.map((line) => "  " + line))
      .concat(INSTALL_ADVICE)
      .concat(hasNodePackage ? ["Running `npm ci` in a checkout also installs it, as an optional dependency."] : []),
  );
}

// A checkout runs the TypeScript sources directly. The npm package and the image contain a bundle, because Node refuses
// to strip types under node_modules.
const source = join(home, "src", "main.ts");
const bundle = join(home, "dist", "main.mjs");
const fromSource = existsSync(source) && process.env.HAPTIC_BUNDLE !== "1";
if (!fromSource && !existsSync(bundle)) {
  fail(["haptic: neither " + source + " nor " + bundle + " is there: the installation is incomplete."]);
}
if (fromSource && !existsSync(join(home, "node_modules"))) {
  fail(["haptic: the packages are not installed. Run `npm ci` in " + home + " first."]);
}

const flags = nodeFlags(process.argv[2]);
const environment = withJemalloc(process.argv[2], withMallocSettings(process.argv[2], process.env));
if (!environment.NODE_COMPILE_CACHE) {
  environment.NODE_COMPILE_CACHE = join(
    environment.XDG_CACHE_HOME || join(homedir(), ".cache"),
    "haptic",
    "compile-cache",
  );
}
const args = flags.concat([fromSource ? source : bundle], process.argv.slice(2));
// In a container, HAPTIC replaces this process, so it receives signals directly and no launcher stays in memory.
if (process.env.HAPTIC_EXEC === "1" && node === process.execPath && process.execve) {
  process.execve(node, [node].concat(args), environment);
}
const child = spawn(node, args, {
  // The IPC channel carries no messages. When it closes, the child knows that this launcher has exited or been killed.
  stdio: ["inherit", "inherit", "inherit", "ipc"],
  env: environment,
});

["SIGINT", "SIGTERM", "SIGUSR1", "SIGHUP", "SIGQUIT", "SIGUSR2"].forEach(function (name) {
  process.on(name, function () {
    child.kill(name);
  });
});

// Stop `haptic dev` and its child processes when the process that started it exits.
if (process.argv[2] === "dev") {
  const parent = process.ppid;
  setInterval(function () {
    if (process.ppid !== parent) child.kill("SIGTERM");
  }, 500).unref();
}

child.on("error", function (error) {
  // The packaged Node needs glibc, which Alpine lacks.
  fail(["haptic: cannot start " + node + ": " + error.message, INSTALL_ADVICE]);
});
child.on("exit", function (code, signal) {
  if (signal) {
    process.removeAllListeners(signal);
    process.kill(process.pid, signal);
    // Exit with a failure even if the signal is blocked, or was set to be ignored by the parent process.
    setTimeout(function () {
      process.exit(FAILURE);
    }, 200);
    return;
  }
  process.exit(code === null ? FAILURE : code);
});
