/** Turns HAProxy's output into a short message. All output passes through here before anyone sees it. */
import type { PlanFile } from "../../../engine/plan/types.ts";
import { maskMessage } from "./mask.ts";
import { hideSecrets } from "./secrets.ts";

/** In characters. */
const MAX_LENGTH = 4096;
const SUMMARY = /Fatal errors found in configuration\.|Error\(s\) found in configuration file/;

export interface HaproxyMessage {
  /** Safe for Events, status, logs and pages. */
  readonly message: string;
  /**
   * The same alerts with the input that they quote, to find its author or to show it on the author's own machine. It is
   * a function, so that it is never serialized.
   */
  readonly unmasked: () => string;
}

/** HAProxy's messages begin with a tag. Lines without one continue the message before. */
function splitOutput(output: string): string[] {
  return output
    .split("\n")
    .filter((line) => line.trim() !== "")
    .join("\n")
    .split(/\n(?=\[(?:ALERT|WARNING|NOTICE|DIAG)\])/);
}

/** Removes the PID, and lists of all keywords, which would push the wrong word out of an Event. */
const shorten = (entry: string): string =>
  entry
    .replace(/^\[(\w+)\]\s+\(\d+\) : /, "[$1] ")
    .replace(/expects (?:'[^']+', ){10,}but got/, "expects a known keyword, but got")
    .replace(/ Registered keywords :.*/s, "");

function summarize(entries: readonly string[], files: readonly PlanFile[]): HaproxyMessage {
  const relevant = entries.filter((entry) => !SUMMARY.test(entry)).map(shorten);
  const whole = hideSecrets(relevant.join("\n"), files);
  const text = whole.slice(0, MAX_LENGTH);
  const rest = whole.length > MAX_LENGTH ? ` … (${whole.length - MAX_LENGTH} characters more)` : "";
  return { message: maskMessage(text, files) + rest, unmasked: () => text + rest };
}

/** The alerts of a rejected configuration or command, or all of the output if there are none. */
export function summarizeRejection(output: string, files: readonly PlanFile[] = []): HaproxyMessage {
  // Every use of a Lua function has an alert too, and those would hide the cause.
  if (/^\[ALERT\][^'\n]*unknown keyword 'lua-load(-per-thread)?' in 'global' section/m.test(output)) {
    const message = "this HAProxy was built without Lua, which the configuration needs";
    return { message, unmasked: () => message };
  }
  const entries = splitOutput(output);
  const alerts = entries.filter((entry) => entry.startsWith("[ALERT]"));
  return summarize(alerts.length > 0 ? alerts : entries, files);
}

/** The warnings about an accepted configuration. */
export function summarizeWarnings(output: string, files: readonly PlanFile[]): HaproxyMessage {
  return summarize(
    splitOutput(output).filter((entry) => entry.startsWith("[WARNING]")),
    files,
  );
}
