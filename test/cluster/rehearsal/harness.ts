/**
 * A release on a real kube-apiserver, with routes that its controller has deployed. The controller and HAProxy are then
 * stopped, so that every later write and every request to the routes' servers comes from the command.
 */
import { once } from "node:events";
import { createServer } from "node:http";
import { networkInterfaces } from "node:os";
import { delimiter } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { gunzipSync } from "node:zlib";
import { joinBlocks } from "../../../src/engine/plan/index.ts";
import { readPublished } from "../../../src/adapters/publish/index.ts";
import { Folder } from "../../e2e/cli/harness.ts";
import { InstalledRelease } from "../../e2e/harness/release.ts";
import { rule } from "../../libraries/gateway/objects.ts";
import { sharedGateway, sharedRoute } from "../../libraries/gateway/shared-objects.ts";
import { ingress, send } from "../../libraries/harness/index.ts";
import { kubernetesFolder, missingPrograms } from "../../parts/programs.ts";
import { missingHaproxy, testHaproxy } from "../../support/parts.ts";
import { eventually } from "../../support/poll.ts";
import { listRoutes, listSurroundings, native } from "./routes.ts";

/** An API server rejects loopback addresses in EndpointSlices, so the servers listen on this machine's own address. */
const address = Object.values(networkInterfaces())
  .flat()
  .find((each) => each.family === "IPv4" && !/^(127|169\.254)\./.test(each.address))?.address;

export const missing =
  missingPrograms("helm", "kubectl", "kube-apiserver", "etcd") ??
  missingHaproxy("3.4") ??
  (address === undefined ? "an IPv4 address besides loopback" : undefined);

const RBAC = "rbac.authorization.k8s.io";
const WAIT_MS = 180_000;

async function startServer(body) {
  const counts = { connections: 0, requests: 0 };
  const server = createServer((_, response) => {
    counts.requests++;
    response.end(body);
  });
  server.on("connection", () => counts.connections++);
  await once(server.listen(0, address).unref(), "listening");
  return { address, port: server.address().port, counts };
}

const legacyIngress = (id, annotations) =>
  ingress(id, { [`${id.split("/")[1]}.apps.test/`]: "canary" }, { ingressClassName: "haptic" }, native(annotations));

export class RehearsalCluster {
  release = new InstalledRelease();
  folder = new Folder();
  #files = 0;

  /** The installed Helm values, with these edits. */
  values({ settings = {}, libraries = {}, snippets = {}, ...others } = {}) {
    const partners = { action: "allow", routes: "named", url: `http://${address}:${this.servers.list.port}/partners` };
    const extraContext = { clientLists: { partners }, routeDefaults: { "denylist-source-range": "198.51.100.0/24" } };
    return {
      sharedAddress: { namespaces: ["infra"] },
      controller: {
        webhook: { enabled: false },
        templateLibraries: { nginxIngress: { enabled: true }, clientLists: { enabled: true }, ...libraries },
        config: { templateSnippets: snippets, templatingSettings: { extraContext: { ...extraContext, ...settings } } },
      },
      ...others,
    };
  }

  /** `prefix` is the first three octets of the loopback addresses. */
  async start(prefix, routeCount, version) {
    const [pod, auth, mirror, list] = await Promise.all(["pod", "", "", "127.0.0.0/8\n10.0.0.0/8\n"].map(startServer));
    this.servers = { pod, auth, mirror, list };
    this.routes = listRoutes(routeCount);
    this.proxy = `${prefix}.2`;
    await this.release.start(prefix, this.values(), { crds: "examples/gateway/crds.yaml", version });
    this.put(...listSurroundings(this.servers), ...this.routes.map(({ object }) => object));
    await this.#shareHost();
    await this.#quarantineIngress();
    await this.#awaitStatus("asking-6.apps.test", 200);
    await this.#awaitStatus("mirrored-7.apps.test", 200);
    await this.#awaitStatus("banning-9.apps.test", 200);
    await eventually("the mirror has a request", () => mirror.counts.requests > 0);
    await this.#awaitPublished(this.routes.at(-1).host);
    await this.release.controller.end(30_000);
    await this.release.haproxy.close();
  }

  /** A renamed Ingress keeps its host, although a rival's route is now older. Only the published record tells that. */
  async #shareHost() {
    const claim = (id) => ingress(id, { "shared.apps.test/": "web" }, { ingressClassName: "haptic" });
    this.put(sharedGateway(), claim("team-0/first"));
    await this.#awaitPublished("shared.apps.test|owner Ingress;team-0;");
    this.put(sharedRoute("team-1/rival", "shared.apps.test", [rule("/", "web")]));
    // Creation times have whole seconds.
    await sleep(1_100);
    this.put(claim("team-0/renamed"));
    await this.release.kubectl("delete ingress first -n team-0");
  }

  /** HAProxy rejects the edit, so the earlier revision stays. */
  async #quarantineIngress() {
    this.put(legacyIngress("team-0/rejected", {}));
    await this.#awaitPublished("rejected.apps.test");
    this.put(legacyIngress("team-0/rejected", { "backend-protocol": "https", "backend-ciphers": "NOSUCH" }));
    const isStored = async () => {
      const { data } = JSON.parse(await this.release.kubectl("get secret haptic-quarantine -o json"));
      return gunzipSync(Buffer.from(data["quarantine.json.gz"], "base64")).includes("team-0/rejected");
    };
    await eventually("the quarantine is stored", isStored, WAIT_MS, 500);
  }

  #awaitPublished(text) {
    const isPublished = async () => {
      const { files } = await readPublished(this.release.client, "edge", "haptic", new AbortController().signal);
      return [...files.values()].some(({ blocks }) => Buffer.from(joinBlocks(blocks)).includes(text));
    };
    return eventually(`${text} is published`, isPublished, WAIT_MS, 1_000);
  }

  #awaitStatus(host, status) {
    const hasStatus = async () => (await send(this.proxy, { host })).status === status;
    return eventually(`${host} answers ${status}`, hasStatus, WAIT_MS, 500);
  }

  /** The builders invent fields that the API server sets. */
  put(...objects) {
    const items = objects.map(({ metadata: { uid: _uid, creationTimestamp: _time, ...metadata }, ...object }) => ({
      ...object,
      metadata,
    }));
    const list = { apiVersion: "v1", kind: "List", items };
    this.release.plane.kubectl(["apply", "--server-side", "--validate=false", "-f", "-"], list);
  }

  /** Returns the kubeconfig of a user who may only get and list these resources. */
  async addReader(name, rules = [{ apiGroups: ["*"], resources: ["*"] }]) {
    const subject = { kind: "ServiceAccount", name, namespace: "default" };
    const role = { apiVersion: `${RBAC}/v1`, kind: "ClusterRole", metadata: { name } };
    this.put(
      { apiVersion: "v1", kind: "ServiceAccount", metadata: { name, namespace: "default" } },
      { ...role, rules: rules.map((each) => ({ ...each, verbs: ["get", "list"] })) },
      { ...role, kind: "ClusterRoleBinding", roleRef: { apiGroup: RBAC, kind: role.kind, name }, subjects: [subject] },
    );
    return this.release.kubeconfigWith((await this.release.kubectl(`create token ${name} -n default`)).trim(), name);
  }

  /** Writes Helm values or manifests, and returns the file's name. */
  write(...documents) {
    const name = `input-${++this.#files}.yaml`;
    this.folder.write({ [name]: documents.map((each) => JSON.stringify(each)).join("\n---\n") });
    return name;
  }

  command(args, kubeconfig = this.release.plane.kubeconfig, haproxy = testHaproxy("3.4")) {
    return ["diff", "--requests", "--cluster", `--kubeconfig=${kubeconfig}`, `--haproxy=${haproxy}`, ...args];
  }

  get environment() {
    return { PATH: kubernetesFolder() + delimiter + process.env.PATH };
  }

  /** The result has `json` if the arguments have `--json`. */
  async rehearse(args, kubeconfig) {
    const ran = await this.folder.haptic(this.command(args, kubeconfig), "", this.environment);
    return { ...ran, json: args.includes("--json") && ran.code !== 2 ? JSON.parse(ran.out) : undefined };
  }

  routesOf(...kinds) {
    return this.routes
      .filter(({ kind }) => kinds.includes(kind))
      .map(({ route }) => route)
      .sort();
  }

  async close() {
    await this.release.close();
    this.folder.remove();
  }
}
