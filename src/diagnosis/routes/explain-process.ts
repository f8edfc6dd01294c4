/**
 * Entry point of the process that explains one request for the controller's debug web page. It exits when the IPC
 * channel closes.
 */
import { ConfigError, UsageError } from "../../common/errors.ts";
import { assemblePlan, blockOf, ChunkedTree, emptyTrees, fileDigest, planFile } from "../../engine/plan/index.ts";
import { explainForClient } from "../client/index.ts";
import { startSandbox } from "../explain/sandbox.ts";
import type { FilePart, Job, JobResult } from "./messages.ts";
import { partialOutcome } from "./partial-result.ts";

const parts: FilePart[] = [];

async function run({ probe, haproxy, settings, objects, events, resources, facts }: Job): Promise<JobResult> {
  const files = [...Map.groupBy(parts, ({ path }) => path)].map(([path, own]) => {
    const blocks = own.map(({ bytes }) => blockOf(bytes));
    return [path, planFile(path, own[0]!.kind, blocks)] as const;
  });
  const plan = assemblePlan({ ...emptyTrees(), files: ChunkedTree.from(files, fileDigest) });
  const outcome = partialOutcome(plan, { events, resources });
  const sandbox = await startSandbox(plan, haproxy, false);
  try {
    const subject = { outcome, objects, facts, renderWith: async () => undefined, locate: async () => undefined };
    return { explanation: await explainForClient(subject, sandbox, settings, probe) };
  } finally {
    await sandbox.close();
  }
}

/** HAProxy's own messages quote the configuration, so they are not passed on. */
function describeFailure(error: unknown): JobResult {
  if (error instanceof UsageError) {
    return { error: `${error.message.replace(/^./, (first) => first.toUpperCase())}.`, hint: error.hint ?? "" };
  }
  if (error instanceof ConfigError && error.hint?.includes("--run-lua") === true) {
    return {
      error: "The configuration loads Lua that is not bundled, and the controller does not run it.",
      hint: "Use haptic explain --run-lua.",
    };
  }
  return {
    error: "The private HAProxy could not run the configuration. It gets no secret files and no environment variables.",
    hint: "haptic explain shows the reason.",
  };
}

// Exiting also stops the sandboxed HAProxy.
process.once("disconnect", () => process.exit());
process.on("message", async (message: FilePart | Job) => {
  if ("bytes" in message) parts.push(message);
  else process.send!(await run(message).catch(describeFailure), () => undefined);
});
