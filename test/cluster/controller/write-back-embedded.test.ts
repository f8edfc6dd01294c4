// runner: needs haproxy
// runner: beside
// runner: open realm
// runner: limit 200 s
import { test } from "uvu";
import { startEmbeddedApi } from "../../../src/devcluster/api/index.ts";
import { startCluster } from "./harness.ts";
import { writeBackContract } from "./write-back-contract.ts";

writeBackContract(test, async () => {
  const api = await startEmbeddedApi({ host: "127.41.5.1" });
  return startCluster(
    { host: "127.41.5.1", port: Number(new URL(api.url).port), scheme: "http", close: () => api.close() },
    "127.41.5.11",
  );
});

test.run();
