/** The embedded API imitates Kubernetes 1.37. Against an older real server, the known differences are removed from both outputs. */
import { spawnSync } from "node:child_process";
import { programPath } from "../../parts/index.ts";

const { stdout } = spawnSync(programPath("kube-apiserver"), ["--version"], { encoding: "utf8" });
const isOlder = Number(/v1\.(\d+)/.exec(stdout ?? "")?.[1]) < 37;

const DIFFERENCES: readonly (readonly [RegExp, string])[] = [
  [/v1\.3\d\.\d+/g, "<version>"],
  // Table columns of ServiceAccounts and CRDs.
  [/^NAME {2}SECRETS {2}AGE\n(\S+) {2}0/gm, "NAME  AGE\n$1"],
  [/^NAME {2}SCOPE {2}VERSIONS.*\n(\S+).*/gm, "NAME  CREATED AT\n$1  <time>"],
  // A StatefulSet default.
  [/^ +(f:)?maxUnavailable: .*\n(?= +(f:)?partition)/gm, ""],
  // Wording of validation errors.
  [/Invalid value: "object": /g, "Invalid value: "],
  [/invalid character 'b' looking for beginning of object key string/g, "invalid JSON patch"],
  [/: verbs must contain at least one value/g, ""],
  [/cannot change roleRef/g, "field is immutable"],
  [/ownerReferences\.uid: Invalid value: ""/g, "ownerReferences[0].uid: Required value"],
];

export const withoutVersionSkew = (text: string): string =>
  isOlder ? DIFFERENCES.reduce((result, [pattern, replacement]) => result.replace(pattern, replacement), text) : text;
