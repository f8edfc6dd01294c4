/** Argo CD's repository server and application controller as processes, with a Git repository in a folder. */
import { execFileSync } from "node:child_process";
import { mkdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { documented } from "../../cluster/chart/gitops-guide.ts";
import { programPath } from "../../parts/index.ts";
import { eventually } from "../../support/poll.ts";

const apiVersion = "argoproj.io/v1alpha1";
const APPLICATIONS = { apiVersion, resource: "applications", namespace: "argocd" };
const named = (name) => ({ name, namespace: "argocd", labels: { "app.kubernetes.io/part-of": "argocd" } });

export class ArgoCD {
  async start(cluster) {
    this.cluster = cluster;
    const home = join(cluster.folder, "argocd");
    this.repository = join(cluster.folder, "repository");
    for (const folder of [home, this.repository]) mkdirSync(folder);
    symlinkSync(programPath("helm3"), join(home, "helm"));
    this.#git("init", "--initial-branch=main");
    // Argo CD writes its status with the object.
    await cluster.plane.defineKinds(apiVersion, ["Application", "AppProject"], { hasStatus: false });
    const permissions = {
      sourceRepos: ["*"],
      destinations: [{ server: "*", namespace: "*" }],
      clusterResourceWhitelist: [{ group: "*", kind: "*" }],
    };
    await cluster.apply(
      { apiVersion: "v1", kind: "Namespace", metadata: { name: "argocd" } },
      { ...documented("ConfigMap"), metadata: named("argocd-cm") },
      {
        apiVersion: "v1",
        kind: "Secret",
        metadata: named("argocd-secret"),
        stringData: { "server.secretkey": "test" },
      },
      { apiVersion, kind: "AppProject", metadata: named("default"), spec: permissions },
    );
    cluster.spawn("valkey", [programPath("valkey-server"), "--bind", "127.0.0.1", "--save", ""]);
    for (const [name, flags] of Object.entries({
      "argocd-repo-server": "--address=127.0.0.1 --metrics-address=127.0.0.1 --disable-tls",
      "argocd-application-controller":
        "-n argocd --repo-server=127.0.0.1:8081 --repo-server-plaintext --commit-server=127.0.0.1:8086 --persist-resource-health",
    })) {
      cluster.spawn(name, [programPath("argocd"), ...flags.split(" "), "--redis=127.0.0.1:6379", "--loglevel=warn"], {
        ARGOCD_BINARY_NAME: name,
        ARGOCD_FAKE_IN_CLUSTER: "true",
        ARGOCD_GPG_ENABLED: "false",
        KUBECONFIG: cluster.plane.kubeconfig,
        HOME: home,
        TMPDIR: home,
        PATH: `${home}:${process.env.PATH}`,
      });
    }
  }

  #git(...args) {
    const author = ["-c", "user.name=Test", "-c", "user.email=test@example.com"];
    return execFileSync("git", ["-C", this.repository, ...author, ...args], { encoding: "utf8" }).trim();
  }

  /** Commits the repository, and waits until the Application's sync of that commit has this result. Returns its status. */
  async sync(application, phase = "Succeeded") {
    this.#git("add", "--all");
    // Right after a release, an upgrade changes only the Application's image tag.
    this.#git("commit", "--quiet", "--allow-empty", "--message=Change");
    const targetRevision = this.#git("rev-parse", "HEAD");
    const source = { ...application.spec.source, repoURL: `file://${this.repository}`, targetRevision };
    await this.cluster.apply({ ...application, spec: { ...application.spec, source } });
    const state = phase === "Succeeded" ? "Synced" : "OutOfSync";
    return this.#waitFor(
      application.metadata.name,
      state,
      ({ sync, operationState }) =>
        sync.status === state &&
        operationState.phase === phase &&
        operationState.syncResult.revision === targetRevision,
    );
  }

  /** Waits for this health, and returns the objects that are not healthy. */
  async expectHealth(name, expected) {
    return listUnhealthy(await this.#waitFor(name, expected, ({ health }) => health.status === expected));
  }

  #waitFor(name, state, holds) {
    const check = async () => {
      const { status } = await this.cluster.client.get(APPLICATIONS, name);
      if (status.operationState && holds(status)) return status;
      const facts = [status.sync.status, status.operationState?.message, JSON.stringify(status.conditions)];
      throw new Error([...facts, ...listUnhealthy(status), ...this.cluster.log.slice(-10)].join("\n"));
    };
    return eventually(`the Application ${name} is ${state}`, check, 240_000, 1_000);
  }
}

const listUnhealthy = ({ resources = [] }) =>
  resources
    .filter(({ health }) => health && health.status !== "Healthy")
    .map(({ kind, name, health }) => `${kind} ${name}: ${health.message}`);
