/** Starts `haptic playground` as a user does. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";

export async function startPlayground(
  args = [],
  command = [process.execPath, join(import.meta.dirname, "../../bin/haptic.mjs")],
  options = {},
) {
  const child = spawn(command[0], [...command.slice(1), "playground", ...args], {
    ...options,
    stdio: ["ignore", "pipe", "pipe"],
  });
  let errors = "";
  child.stderr.on("data", (chunk) => (errors += chunk));
  const exited = once(child, "exit");
  const [line] = await Promise.race([
    once(child.stdout, "data"),
    exited.then(() => Promise.reject(new Error(`haptic playground exited: ${errors}`))),
  ]);
  return {
    url: /http:\S+/.exec(String(line))[0],
    /** Resolves with the exit code. */
    stop: async () => {
      child.kill("SIGTERM");
      return (await exited)[0];
    },
  };
}

/** The updates of one evaluation, by type. */
export async function evaluateFiles(url, files, baseline = files) {
  const response = await fetch(`${url}evaluate`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ files, baseline }),
  });
  const updates = (await response.text())
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));
  return Object.fromEntries(updates.map((update) => [update.type, update]));
}
