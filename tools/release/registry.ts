/** Points the chart at the registry that a release is published in. */
import { isScalar, parseDocument } from "yaml";

const REGISTRY = /^[a-z\d][a-z\d.-]*(?::\d+)?(?:\/[a-z\d](?:[a-z\d._-]*[a-z\d])?)*$/;

export function checkRegistry(registry: string): void {
  if (!REGISTRY.test(registry)) {
    throw new Error(`--registry: "${registry}" is not a registry. Use a lower-case form such as ghcr.io/example`);
  }
}

/** Edits the text of values.yaml in place, because `helm show values` prints its layout and comments. */
export function setImageRepository(values: string, registry: string): string {
  const node = parseDocument(values).getIn(["image", "repository"], true);
  if (!isScalar(node) || !node.range) throw new Error("charts/haptic/values.yaml has no image.repository");
  const [start, end] = node.range;
  return `${values.slice(0, start)}"${registry}/haptic"${values.slice(end)}`;
}
