/** The real cert-manager on the test node, with Pebble in the place of Let's Encrypt. Both end with the node. */
import { X509Certificate } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { goModuleFolder, goProgram } from "../../parts/go-programs.ts";
import { programImage } from "../../parts/images.ts";
import type { RealNode } from "../../parts/real-node.ts";
import { timeoutFlag } from "../../parts/timeout-flag.ts";
import { goModule } from "../../support/go-modules.ts";
import { eventually } from "../../support/poll.ts";

const MODULE = "github.com/cert-manager/cert-manager";
const SOLVER_IMAGE = "localhost/cert-manager-solver:1";

export const buildSolverImage = (folder: string) => programImage(folder, SOLVER_IMAGE, goProgram("cert-manager"));

/** The CRDs of the version that the program is built from. */
function crdFolder(): string {
  const requirements = readFileSync(join(goModuleFolder("cert-manager"), "go.mod"), "utf8");
  const [, version] = new RegExp(`${MODULE} (v\\S+)`).exec(requirements);
  return join(goModule(`${MODULE}@${version}`), "deploy/crds");
}

async function startPebbleOn(node: RealNode) {
  const child = node.spawn([process.execPath, join(import.meta.dirname, "cert-manager-pebble-process.ts")]);
  child.stderr.pipe(process.stderr);
  const { done, value: line } = await createInterface({ input: child.stdout })[Symbol.asyncIterator]().next();
  if (done) throw new Error("Pebble did not start");
  const { directory, rootUrl, apiCa, nameserver } = JSON.parse(line);
  const apiCaFile = join(node.folder, "pebble-api-ca.pem");
  const rootFile = join(node.folder, "pebble-root.pem");
  writeFileSync(apiCaFile, apiCa);
  await eventually("Pebble serves its root", () =>
    node.exec(["curl", "-sf", "--cacert", apiCaFile, `-o${rootFile}`, rootUrl]),
  );
  const addRecord = (host: string, address: string) => child.stdin.write(`${JSON.stringify({ [host]: address })}\n`);
  return { directory, nameserver, apiCaFile, rootFile, addRecord };
}

/** The node needs the solver's image and the Gateway API CRDs. */
export async function startCertManager(node: RealNode) {
  await node.kubectl("create", "namespace", "cert-manager");
  await node.kubectl("create", `--filename=${crdFolder()}`);
  await node.kubectl("wait", "crds", "--all", "--for=condition=Established", timeoutFlag(60));
  const pebble = await startPebbleOn(node);
  const flags = [`--solver-image=${SOLVER_IMAGE}`, `--nameserver=${pebble.nameserver}`];
  const child = node.spawn(["env", `SSL_CERT_FILE=${pebble.apiCaFile}`, goProgram("cert-manager"), ...flags]);
  let log = "";
  child.stderr.setEncoding("utf8").on("data", (part) => (log += part));

  /** Retries an attempt until it succeeds. A failure includes the end of cert-manager's log. */
  const waitFor = (what: string, attempt) =>
    eventually(() => `${what}\ncert-manager's log ends with:\n${log.slice(-3_000)}`, attempt, 120_000, 500);

  /** The certificate in the Secret of this Certificate. Both have the same name in these tests. */
  async function stored(namespace: string, name: string) {
    const encoded = await node.kubectl("-n", namespace, "get", "secret", name, "-o=jsonpath={.data.tls\\.crt}");
    return new X509Certificate(atob(encoded));
  }

  /** Starts a renewal by setting the condition `Issuing`, as `cmctl renew` does. Returns the new certificate. */
  async function renew(namespace: string, name: string) {
    const kubectl = (...args) => node.kubectl("-n", namespace, ...args);
    await kubectl("wait", `certificate/${name}`, "--for=condition=Ready", timeoutFlag(60));
    const previous = await stored(namespace, name);
    const value = { type: "Issuing", status: "True", reason: "ManuallyTriggered" };
    const patch = JSON.stringify([{ op: "add", path: "/status/conditions/-", value }]);
    // The API server rejects the patch until the condition of the previous issuance is gone.
    await waitFor(`the renewal of ${name} starts`, () =>
      kubectl("patch", `certificate/${name}`, "--subresource=status", "--type=json", `--patch=${patch}`),
    );
    return waitFor(`${name} is renewed`, async () => {
      const current = await stored(namespace, name);
      return current.serialNumber !== previous.serialNumber && current;
    });
  }

  return { pebble, waitFor, stored, renew };
}

/** The certificate that a TLS client gets from `ADDRESS:PORT`. With `caFile`, it must be valid for `name`. */
export async function servedCertificate(node: RealNode, endpoint: string, name: string, caFile?: string) {
  const verify = caFile ? ["-CAfile", caFile, "-verify_hostname", name, "-verify_return_error"] : [];
  const client = ["openssl", "s_client", "-connect", endpoint, "-servername", name, ...verify];
  // The client's status does not show whether it accepted the certificate: an agent ends the connection afterwards.
  const output = await node.exec(["sh", "-c", '"$@" 2>&1 || true', "sh", ...client]);
  const [pem] = /-----BEGIN CERTIFICATE-----[^]*?-----END CERTIFICATE-----/.exec(output) ?? [];
  const isRejected = caFile !== undefined && !output.includes("Verification: OK");
  if (pem === undefined || isRejected) throw new Error(`${endpoint} has no valid certificate for ${name}:\n${output}`);
  return new X509Certificate(pem);
}
