/** Coraza and the Core Rule Set, in an SPOP agent for tests that is built from node/tools/coraza-agent. */
import { hash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { cacheFolder } from "./programs.ts";
import { provideGoProgram } from "./real-node.ts";

const NAME = "coraza-agent";

/** A change of the sources causes a new build. */
function sourceVersion(): string {
  const sources = ["main.go", "go.mod"].map((file) =>
    readFileSync(join(import.meta.dirname, "node/tools", NAME, file)),
  );
  return hash("sha256", Buffer.concat(sources)).slice(0, 12);
}

export const corazaAgent = (): string => join(cacheFolder(NAME, sourceVersion()), NAME);

export const missingCoraza = (): string | undefined =>
  existsSync(corazaAgent()) ? undefined : "needs coraza, which is built with Go";

export async function provideCoraza(log: (line: string) => void): Promise<void> {
  const built = await provideGoProgram(NAME, sourceVersion(), NAME, ".");
  if (typeof built !== "string") log(`coraza is unavailable: ${built.reason}`);
}
