/** Waits until the controller has done everything that it can do without simulated time passing. */
import { syncBuiltinESMExports } from "node:module";
import zlib from "node:zlib";

// Compression runs in the thread pool, in real time. Simulated time must not advance past it.
let compressionJobs = 0;
for (const name of ["gzip", "gunzip"] as const) {
  const run = zlib[name];
  const counted = (input: zlib.InputType, done: zlib.CompressCallback): void => {
    compressionJobs += 1;
    run(input, (error, result) => {
      compressionJobs -= 1;
      done(error, result);
    });
  };
  Object.defineProperty(zlib, name, { value: counted });
}
syncBuiltinESMExports();

export async function settle(): Promise<void> {
  for (let idleTurns = 0; idleTurns < 12; idleTurns = compressionJobs > 0 ? 0 : idleTurns + 1) {
    await new Promise((resolve) => setImmediate(resolve));
  }
}
