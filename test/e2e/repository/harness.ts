/** Scratch repositories for `haptic diff --base`. */
import { execFileSync } from "node:child_process";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import {
  Checkout,
  compareOmissions,
  compareStrayFiles,
  listEditedMoves,
  pairEnvironments,
  renderTrees,
  Tools,
} from "../../../src/toolkit/repository/index.ts";
import { kubernetesFolder } from "../../parts/programs.ts";
import { testHaproxy } from "../../support/parts.ts";
import { Folder } from "../cli/harness.ts";

process.env["PATH"] = `${kubernetesFolder()}:${process.env["PATH"]}`;

export const ALLOW = "haproxy-haptic.org/allowlist-source-range";
export const OFFICE = { [ALLOW]: "10.0.0.0/8" };

export const object = (apiVersion, kind, name, fields) => ({ apiVersion, kind, metadata: { name }, ...fields });

export function ingress(name, annotations = {}, host = `${name}.example.com`, ingressClassName = "haptic") {
  const paths = [{ path: "/", pathType: "Prefix", backend: { service: { name, port: { number: 80 } } } }];
  const spec = { ingressClassName, rules: [{ host, http: { paths } }] };
  return { apiVersion: "networking.k8s.io/v1", kind: "Ingress", metadata: { name, annotations }, spec };
}

const sourceRef = { kind: "GitRepository", name: "flux-system" };
export const flux = (name, spec) =>
  object("kustomize.toolkit.fluxcd.io/v1", "Kustomization", name, { spec: { sourceRef, ...spec } });
export const release = (name, chart, spec = {}) =>
  object("helm.toolkit.fluxcd.io/v2", "HelmRelease", name, {
    spec: { chart: { spec: { sourceRef, ...chart } }, ...spec },
  });
export const application = (name, spec) => object("argoproj.io/v1alpha1", "Application", name, { spec });

/** A chart with an Ingress that takes the value `annotations`. */
export const chart = (path, name = "shop", dependencies = []) => ({
  [`${path}/Chart.yaml`]: { apiVersion: "v2", name, version: "1.0.0", dependencies },
  [`${path}/values.yaml`]: { annotations: {} },
  [`${path}/templates/ingress.yaml`]: stringify(ingress(name, "VALUE")).replace(
    "VALUE",
    "{{ toJson .Values.annotations }}",
  ),
});

/** Has `files` on the branch `main`, and is on the branch `change`. */
export class Repository extends Folder {
  constructor(files) {
    super();
    this.git("init", "-qb", "main");
    this.commit(files).git("checkout", "-qb", "change");
  }

  [Symbol.dispose]() {
    this.remove();
  }

  git(...args) {
    const identity = ["-c", "user.name=test", "-c", "user.email=test@example.com"];
    const env = { ...process.env, GIT_CONFIG_GLOBAL: "/dev/null" };
    return execFileSync("git", [...identity, ...args], { cwd: this.path, env, encoding: "utf8" });
  }

  /** A file is a text, a document, a list of documents, or null to delete it. */
  edit(files) {
    for (const [path, content] of Object.entries(files)) {
      if (content === null) {
        rmSync(join(this.path, path), { recursive: true });
      } else {
        this.write({
          [path]:
            typeof content === "string"
              ? content
              : [content]
                  .flat()
                  .map((each) => stringify(each))
                  .join("---\n"),
        });
      }
    }
    return this;
  }

  commit(files = {}) {
    this.edit(files).git("add", "--all");
    this.git("commit", "--allow-empty", "-qm", "Edit");
    return this;
  }

  async diff(args = [], env = {}) {
    const flags = ["--requests", "--base", "main", "--fail-on", "protection,broken", "-o", "json"];
    const { code, out, err } = await this.haptic(["diff", ...flags, ...args], "", {
      HAPTIC_HAPROXY: testHaproxy("3.4"),
      ...env,
    });
    return { ...(out.startsWith("{") && JSON.parse(out)), code, log: out + err };
  }

  /** What the command would compare, without running HAProxy. */
  async render(overrides = {}) {
    const checkout = new Checkout(this.path);
    const lists = {
      exclude: [],
      plainPlugins: [],
      remoteUrls: [],
      standIns: [],
      annotationPrefixes: ["haproxy-haptic.org/"],
    };
    const options = { tools: new Tools(true), paths: ["."], environments: {}, variables: {}, ...lists, ...overrides };
    const [before, after] = await renderTrees(checkout.readCommit("main"), checkout.readCommit("HEAD"), options);
    const environments = pairEnvironments(before, after);
    const omitted = environments.flatMap((each) => compareOmissions(each.before.omissions, each.after.omissions));
    const gaps = [...compareStrayFiles(before, after), ...omitted, ...listEditedMoves(environments)];
    const describe = ({ subject, detail }) => `${subject}: ${detail}`;
    const listsOf = ({ objects }) =>
      objects
        .filter((each) => each.object.kind === "Ingress")
        .map(({ object: { metadata } }) => `${metadata.name} ${metadata.annotations?.[ALLOW] ?? "open"}`)
        .sort()
        .join(", ");
    const summaries = environments.map((each) => [each.name, [listsOf(each.before), listsOf(each.after)]]);
    return {
      environments,
      objects: environments.flatMap((each) => each.after.objects),
      /** By environment, the old and new Ingresses with their allow lists. */
      allowLists: Object.fromEntries(summaries.filter(([, lists]) => lists.some(Boolean))),
      touched: gaps
        .filter(({ isAffected }) => isAffected)
        .map(describe)
        .join("\n"),
      untouched: gaps
        .filter(({ isAffected }) => !isAffected)
        .map(describe)
        .join("\n"),
    };
  }
}
