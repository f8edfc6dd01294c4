// runner: limit 240 s
import { test } from "uvu";
import { isolated } from "../harness/isolation.ts";
import { apiServers } from "../harness/planes.ts";
import { publishingProof } from "./publishing.ts";

publishingProof(test, await isolated(import.meta.filename), apiServers.real);

test.run();
