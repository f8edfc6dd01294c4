// runner: tier full
// runner: needs haproxy
// runner: open realm
// runner: limit 200 s
import { test } from "uvu";
import { startCluster } from "./harness.ts";
import { writeBackContract } from "./write-back-contract.ts";

writeBackContract(test, () => startCluster("127.41.5.1", "127.41.5.11"));

test.run();
