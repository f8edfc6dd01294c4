/** Coraza and the Core Rule Set, in an SPOP agent for tests that is built from node/tools/coraza-agent. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { cacheFolder } from "./programs.ts";
import { goSourceVersion, provideGoProgram } from "./real-node.ts";

const NAME = "coraza-agent";

export const corazaAgent = (): string => join(cacheFolder(NAME, goSourceVersion(NAME)), NAME);

export const missingCoraza = (): string | undefined =>
  existsSync(corazaAgent()) ? undefined : "needs coraza, which is built with Go";

export async function provideCoraza(log: (line: string) => void): Promise<void> {
  const built = await provideGoProgram(NAME, goSourceVersion(NAME), NAME, ".");
  if (typeof built !== "string") log(`coraza is unavailable: ${built.reason}`);
}
