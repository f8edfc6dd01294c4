import * as assert from "uvu/assert";
import { readerSuite } from "./harness.ts";

// The harness has a budget of 1 MiB, of which clients' entries get a quarter.
readerSuite("caches", (test) => {
  test("expired entries leave as new ones arrive", async ({ read }) => {
    const { expired, valid } = await read("expire_entries", "100");
    assert.equal([expired < 25, valid], [true, 100]);
  });

  test("a flood of clients' entries stays within its budget, and displaces only its own", async ({ read }) => {
    const { kept, heapKiB, hasRoute, hasOther, hasOversized } = await read("flood_cache", "20000");
    assert.ok(kept > 100 && heapKiB <= 256, `${kept} entries take ${heapKiB} KiB`);
    assert.equal([hasRoute, hasOther, hasOversized], [true, true, false]);
  });
});
