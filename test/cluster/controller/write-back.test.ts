// runner: tier full
// runner: needs kubernetes, haproxy
// runner: limit 300 s
import { test as base } from "uvu";
import { needing } from "../../support/skip.ts";
import { missingRealPlane, startRealPlane } from "../kube/real-plane.ts";
import { startCluster } from "./harness.ts";
import { writeBackContract } from "./write-back-contract.ts";

const test = needing(base, missingRealPlane());

writeBackContract(test, async () => startCluster(await startRealPlane("127.41.4.1"), "127.41.4.11"));

test.run();
