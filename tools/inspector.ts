/** `npm run inspector`: starts the Stately Inspector's relay where `--inspect` expects it. */
import { createInspectorServer } from "@statelyai/inspect/server";
import { inspectFlag } from "../src/cli/program/flags.ts";

const { port } = new URL(inspectFlag.preset);
createInspectorServer({ port: Number(port) });
process.stdout.write(`Open http://localhost:${port}, then run: npm run dev -- --inspect\n`);
