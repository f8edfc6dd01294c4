/** Flux's source and Helm controllers and a Git server, as processes in the namespaces of a real node. */
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { documented } from "../../cluster/chart/gitops-guide.ts";
import { goModuleFolder, goProgram } from "../../parts/go-programs.ts";
import type { RealNode } from "../../parts/real-node.ts";
import { timeoutFlag } from "../../parts/timeout-flag.ts";
import { goModule } from "../../support/go-modules.ts";
import { eventually } from "../../support/poll.ts";

const GIT_PORT = "8418";
const ARTIFACTS = "127.0.0.1:8419";
const { name, namespace } = documented("HelmRelease").metadata;

/** The CRDs of the version that the controller is built from. */
function crdFolder(controller): string {
  const modules = readFileSync(join(goModuleFolder(controller), "go.mod"), "utf8");
  const [module] = new RegExp(`github.com/fluxcd/${controller} v\\S+`).exec(modules);
  return join(goModule(module.replace(" ", "@")), "config/crd/bases");
}

const withLocalImage = (values: object) => ({
  ...documented("HelmRelease").spec.values,
  ...values,
  image: { repository: "localhost/haptic" },
});

export const conditionOf = (status, type: string) => status.conditions.find((each) => each.type === type);

export class Flux {
  #node!: RealNode;
  #repository!: string;
  readonly #log: string[] = [];

  /** The processes end with the node. */
  async start(node: RealNode): Promise<void> {
    this.#node = node;
    const home = join(node.folder, "flux");
    const storage = join(home, "artifacts");
    this.#repository = join(home, "haptic");
    for (const folder of [storage, this.#repository]) mkdirSync(folder, { recursive: true });
    this.#git("init", `--initial-branch=${documented("GitRepository").spec.ref.branch}`);
    this.#spawn(process.execPath, join(import.meta.dirname, "flux-git-process.ts"), home, GIT_PORT);

    const controllers = {
      "source-controller": [
        `--storage-path=${storage}`,
        `--storage-addr=${ARTIFACTS}`,
        `--storage-adv-addr=${ARTIFACTS}`,
      ],
      "helm-controller": [],
    };
    await node.kubectl("create", "namespace", namespace);
    await node.kubectl("create", ...Object.keys(controllers).map((each) => `--filename=${crdFolder(each)}`));
    await node.kubectl("wait", "--for=condition=Established", "crd", "--all", timeoutFlag(30));
    for (const [controller, flags] of Object.entries(controllers)) {
      const program = ["env", `HOME=${home}`, `TMPDIR=${home}`, goProgram(controller)];
      this.#spawn(...program, "--metrics-addr=0", "--health-addr=0", ...flags);
    }
  }

  /** Commits this chart with the image's tag as its appVersion, which is the default tag. Returns the commit. */
  commitChart(chart: string, tag: string): string {
    const copy = join(this.#repository, documented("HelmRelease").spec.chart.spec.chart);
    rmSync(copy, { recursive: true, force: true });
    cpSync(chart, copy, { recursive: true, dereference: true });
    const file = join(copy, "Chart.yaml");
    writeFileSync(file, readFileSync(file, "utf8").replace(/^appVersion: .*/m, `appVersion: "${tag}"`));
    return this.commit();
  }

  /** Returns the start of the commit's hash, which Flux appends to the chart's version. */
  commit(): string {
    this.#git("add", "--all");
    this.#git("commit", "--quiet", "--allow-empty", "--message=Change");
    return this.#git("rev-parse", "HEAD").slice(0, 12);
  }

  /** Creates the guide's objects, with the local repository and image, and these further values. */
  async createDocumented(values = {}): Promise<void> {
    const items = ["GitRepository", "HelmRelease"].map((kind) => structuredClone(documented(kind)));
    const [source, release] = items;
    source.spec.url = `http://127.0.0.1:${GIT_PORT}/haptic`;
    release.spec.values = withLocalImage(values);
    await this.#node.exec(["kubectl", "create", "-f-"], JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  }

  editRelease = (spec: object): Promise<string> =>
    this.#kubectl("patch", `helmrelease/${name}`, "--type=merge", `--patch=${JSON.stringify({ spec })}`);

  replaceValues(values: object): Promise<string> {
    const patch = [{ op: "replace", path: "/spec/values", value: withLocalImage(values) }];
    return this.#kubectl("patch", `helmrelease/${name}`, "--type=json", `--patch=${JSON.stringify(patch)}`);
  }

  /** Makes Flux read the repository now, instead of at its next interval. */
  fetch = (): Promise<string> => this.#requestReconcile("gitrepository");

  /** Makes Flux compare the release with the cluster now. Returns the status that results. */
  async compare() {
    const token = await this.#requestReconcile("helmrelease");
    return this.until("is compared with the cluster", (status) => status.lastHandledReconcileAt === token);
  }

  /** Waits until the HelmRelease's status is that of its current spec and `holds`, and returns it. */
  until(what: string, holds: (status) => boolean) {
    const check = async () => {
      const { metadata, status } = JSON.parse(await this.#kubectl("get", `helmrelease/${name}`, "--output=json"));
      const isCurrent = conditionOf(status, "Ready").observedGeneration === metadata.generation;
      if (isCurrent && holds(status)) return status;
      throw new Error([JSON.stringify(status.conditions), ...this.#log.slice(-8)].join("\n"));
    };
    return eventually(`the HelmRelease ${what}`, check, 300_000, 1_000);
  }

  untilReady = (commit: string) =>
    this.until(
      `is Ready at ${commit}`,
      (status) => conditionOf(status, "Ready").status === "True" && status.history[0].chartVersion.endsWith(commit),
    );

  #kubectl = (...args: string[]) => this.#node.kubectl(`--namespace=${namespace}`, ...args);

  async #requestReconcile(kind: string): Promise<string> {
    const token = crypto.randomUUID();
    await this.#kubectl("annotate", "--overwrite", `${kind}/${name}`, `reconcile.fluxcd.io/requestedAt=${token}`);
    return token;
  }

  #git(...args: string[]): string {
    const author = ["-c", "user.name=Test", "-c", "user.email=test@example.com"];
    return execFileSync("git", ["-C", this.#repository, ...author, ...args], { encoding: "utf8" }).trim();
  }

  #spawn(...command: string[]): void {
    const { stdout, stderr } = this.#node.spawn(command);
    for (const input of [stdout, stderr]) {
      createInterface({ input }).on("line", (line) => this.#log.push(line.slice(0, 600)));
    }
  }
}
