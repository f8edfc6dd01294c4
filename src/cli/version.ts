/** `haptic version`: prints version information for bug reports. */
import manifest from "../../package.json" with { type: "json" };
import { defineCommand } from "./program/command.ts";

export const command = defineCommand({
  description: "Print the HAPTIC version, the Node.js version and the platform.",
  flags: { json: { help: "Print one JSON object" } },
  run(flags) {
    const facts = {
      version: manifest.version,
      node: process.versions.node,
      platform: `${process.platform}/${process.arch}`,
    };
    process.stdout.write(
      flags.json ? `${JSON.stringify(facts)}\n` : `haptic ${facts.version} (Node ${facts.node}, ${facts.platform})\n`,
    );
    return 0;
  },
});
