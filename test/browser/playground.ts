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
    pid: child.pid,
    /** Resolves with the exit code. */
    stop: async () => {
      child.kill("SIGTERM");
      return (await exited)[0];
    },
  };
}

/** Stops after `limit` lines, which aborts the server's work. */
async function readStream(url, body, limit = Infinity) {
  const headers = { "content-type": "application/json" };
  const response = await fetch(url, { method: "POST", headers, body: JSON.stringify(body) });
  let text = "";
  for await (const chunk of response.body.pipeThrough(new TextDecoderStream())) {
    text += chunk;
    if (text.split("\n").length > limit) break;
  }
  return text
    .trim()
    .split("\n", Math.min(limit, text.length))
    .map((line) => JSON.parse(line));
}

/** The updates of one evaluation, by type. */
export async function evaluateFiles(url, files, baseline = files, limit = Infinity) {
  const updates = await readStream(`${url}evaluate`, { files, baseline }, limit);
  return Object.fromEntries(updates.map((update) => [update.type, update]));
}

/** The last result of the Request panel's form. With a `limit` of 1, it has no test. */
export const sendForm = async (url, files, form, limit = Infinity) =>
  (await readStream(`${url}request`, { files, form }, limit)).at(-1);

export const fetchWorkspaces = async (url) => (await fetch(`${url}workspaces`)).json();

/** Replaces the first match in the named file. */
export function editFile(files, name, from, to) {
  const { text } = files.find((file) => file.name === name);
  const edited = text.replace(from, to);
  if (edited === text) throw new Error(`${name} does not contain ${from}`);
  return files.map((file) => (file.name === name ? { name, text: edited } : file));
}
