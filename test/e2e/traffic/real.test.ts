// runner: alone
// runner: limit 300 s
import { test } from "uvu";
import { isolated } from "../harness/isolation.ts";
import { apiServers } from "../harness/planes.ts";
import { scalingProof } from "./scaling.ts";

scalingProof(test, await isolated(import.meta.filename), apiServers.real);

test.run();
