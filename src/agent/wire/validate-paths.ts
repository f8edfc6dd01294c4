/**
 * Validates the file paths that the controller sends in a manifest. None may leave the agent's directory or collide
 * with the agent's own files.
 */
import { AgentRequestError } from "../../common/errors.ts";
import { LIMITS } from "../api.ts";

/** The symlink to the directory with HAProxy's active files. No path in a manifest may begin with it. */
export const CURRENT_LINK = "current";
/** The agent's own folder inside the base directory (a manifest cannot name it: it begins with a dot). */
export const PRIVATE_DIR = ".haptic";
/** The file that describes one version of HAProxy's files, stored in that version's directory. */
export const STATE_FILE = ".haptic-agent.json";

/**
 * Rejects a path that is empty, absolute or longer than 254 bytes, or that contains an empty or dot-prefixed component,
 * a quote, a backslash or a control character. Its first component must not be `current` or in `reserved`.
 * @throws AgentRequestError naming the path.
 */
export function checkPath(path: string, reserved: ReadonlySet<string> = new Set()): void {
  if (typeof path !== "string") throw new AgentRequestError("a path is not a string");
  const reject = (why: string): never => {
    throw new AgentRequestError(`path ${JSON.stringify(path.slice(0, 300))}: ${why}`);
  };
  if (path === "") reject("empty");
  if (!path.isWellFormed()) reject("is not valid Unicode");
  if (Buffer.byteLength(path) >= LIMITS.pathBytes) reject(`not shorter than ${LIMITS.pathBytes} bytes`);
  if (path.startsWith("/")) reject("not relative");
  // oxlint-disable-next-line no-control-regex
  if (/[\u0000-\u001f\u007f\\"]/.test(path)) reject("holds a control character, a quote or a backslash");
  const components = path.split("/");
  for (const component of components) {
    if (component === "") reject("not canonical");
    if (component.startsWith(".")) reject("has a component that begins with a dot");
  }
  const first = components[0] ?? "";
  if (first === CURRENT_LINK || reserved.has(first)) reject("is reserved by the agent");
}

/** A path may not be a file and a folder at once. */
export function checkPathSet(paths: Iterable<string>): void {
  const files = new Set(paths);
  for (const path of files) {
    for (let at = path.indexOf("/"); at > 0; at = path.indexOf("/", at + 1)) {
      const folder = path.slice(0, at);
      if (files.has(folder)) {
        throw new AgentRequestError(`path ${JSON.stringify(folder)} is a file and a folder at once`);
      }
    }
  }
}
