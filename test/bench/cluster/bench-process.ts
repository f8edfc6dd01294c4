/** `npm run bench`: starts a real kube-apiserver in a network namespace and runs the measurements inside it. */
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { locateHaproxy } from "../../../src/haproxy/index.ts";
import { crdFiles } from "../../conformance/cluster.ts";
import { isMissing, programPath, realControlPlane } from "../../parts/index.ts";
import { options } from "./options.ts";

const root = join(import.meta.dirname, "../../..");
const haproxy = await locateHaproxy({ wanted: "3.4", environment: process.env, say: console.error });
const crds = [join(root, "crds"), ...(options.gateway ? crdFiles() : [])];
execFileSync(process.execPath, [join(root, "tools/bundle.ts")]);

const plane = await realControlPlane({ address: "127.98.51.1", controllers: "" });
if (isMissing(plane)) {
  console.error(`The benchmark ${plane.reason}. \`npm run bench:parts\` runs without a cluster.`);
  process.exit(1);
}

async function runInside(program, ...args) {
  const env = { ...process.env, KUBECONFIG: plane.kubeconfig, HAPTIC_HAPROXY: haproxy.path };
  const child = plane.spawn(program, args, {
    env,
    stdio: ["ignore", program === process.execPath ? "inherit" : "ignore", "inherit"],
  });
  for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => child.kill());
  const [code] = await once(child, "exit");
  if (code !== 0) throw new Error(`${program} exited with ${code}`);
}

try {
  await runInside(programPath("kubectl"), "create", ...crds.map((path) => `--filename=${path}`));
  await runInside(programPath("kubectl"), "wait", "crd", "--all", "--for=condition=Established");
  await runInside(process.execPath, join(import.meta.dirname, "measure-process.ts"), ...process.argv.slice(2));
} finally {
  await plane.stop();
}
