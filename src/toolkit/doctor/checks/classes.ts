/**
 * Checks that this release's IngressClass and GatewayClass select this controller, and that no other release's do. The
 * chart's files/doctor.yaml lists the kinds and fields.
 */
import { readFileSync } from "node:fs";
import { type JsonMap, settingAt, watchSpecs } from "../../../engine/config/index.ts";
import { parseYaml } from "../../../engine/manifest/index.ts";
import { packagePath } from "../../../common/package-path.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import { error, type Finding, nameOf, warning } from "../../../diagnosis/findings/index.ts";
import type { Release } from "../release.ts";

interface Reference {
  readonly kind: string;
  readonly resource: string;
  readonly field: string;
}

interface ClassRule extends Reference {
  readonly setting: string;
  readonly enabledSetting?: string;
  readonly nameSetting: string;
  /** Names another class of the release, whatever `enabledSetting` says. */
  readonly secondNameSetting?: string;
  readonly releaseLabels: Readonly<Record<string, string>>;
  readonly defaultAnnotation?: string;
  readonly usedBy: Reference;
}

const fieldOf = (object: KubeObject, path: string): unknown => settingAt(object as unknown as JsonMap, path);

const isOfRelease = ({ metadata: { labels = {} } }: KubeObject, { releaseLabels }: ClassRule): boolean =>
  Object.entries(releaseLabels).every(([key, value]) => (value === "*" ? key in labels : labels[key] === value));

/** Reports the classes through which one release serves the routes of another. */
function* checkOwners(
  rule: ClassRule,
  classes: readonly KubeObject[],
  controller: string,
  ownNames: readonly unknown[],
): Generator<Finding> {
  const { kind, field, usedBy } = rule;
  for (const each of classes.filter((candidate) => isOfRelease(candidate, rule))) {
    const isOwn = ownNames.includes(each.metadata.name);
    const named = String(fieldOf(each, field));
    if (!isOwn && named === controller) {
      yield error(
        "ClassOfAnotherRelease",
        nameOf(kind, each),
        `Another release created it with ${field}: ${controller}, so this release also serves each ${usedBy.kind} of it.`,
        "Give each release its own ingressClass.controller, or delete the class if its release is gone.",
      );
    }
    if (isOwn && named !== controller) {
      yield error(
        "ClassControllerOutdated",
        nameOf(kind, each),
        `It has ${field}: ${named} instead of ${controller}, so another release may serve each ${usedBy.kind} of it.`,
        `The field is immutable. Delete the ${kind}, then run \`helm upgrade\`.`,
      );
    }
  }
}

export async function* checkClasses(release: Release): AsyncGenerator<Finding> {
  const { assembled, resolution } = await release.resolved();
  const { spec } = assembled;
  const settings = spec.templatingSettings?.extraContext as JsonMap | undefined;
  /** Undefined if the resource is not watched. */
  const listWatched = async ({ resource }: Reference): Promise<KubeObject[] | undefined> => {
    const watch = watchSpecs(spec).find(({ target }) => target.resource === resource);
    if (watch === undefined || resolution.empty.includes(watch.alias)) return undefined;
    const { target, namespaces, labelSelector } = watch;
    const options = { namespaces, ...(labelSelector !== "" && { labelSelector }) };
    return (await release.kube.list(target, options, release.signal)).items;
  };
  const [rules] = parseYaml(readFileSync(packagePath("charts/haptic/files/doctor.yaml"), "utf8"));
  for (const rule of (rules as { classes: ClassRule[] }).classes) {
    const { kind, field, usedBy, enabledSetting, defaultAnnotation } = rule;
    const controller = settingAt(settings, rule.setting);
    const classes = typeof controller === "string" ? await listWatched(rule) : undefined;
    if (typeof controller !== "string" || classes === undefined) continue;
    const ours = classes.filter((each) => fieldOf(each, field) === controller);
    const isEnabled = enabledSetting === undefined || settingAt(settings, enabledSetting) !== false;
    const ownName = isEnabled ? settingAt(settings, rule.nameSetting) : undefined;
    const secondName = rule.secondNameSetting && settingAt(settings, rule.secondNameSetting);
    const isChecked = settingAt(settings, "classCheck.enabled") === true;
    const conflicts = isChecked ? [...checkOwners(rule, classes, controller, [ownName, secondName])] : [];
    yield* conflicts;
    if (ours.length === 0 && conflicts.length === 0 && isEnabled) {
      yield warning(
        "ClassMissing",
        kind,
        `No ${kind} has ${field}: ${controller}, so no ${usedBy.kind} can select this controller.`,
        "Create one, or restore the chart's with `helm upgrade`.",
      );
    }
    const defaults = classes.filter(({ metadata }) => metadata.annotations?.[defaultAnnotation ?? ""] === "true");
    if (defaults.length > 1 && defaults.some((each) => ours.includes(each))) {
      yield warning(
        "SeveralDefaultClasses",
        `${kind} ${defaults.map(({ metadata }) => metadata.name).join(", ")}`,
        `Each is the default, so another controller may serve any ${usedBy.kind} without a class.`,
        `Remove the annotation ${defaultAnnotation} from all but one.`,
      );
    }
    const names = new Set(classes.map(({ metadata }) => metadata.name));
    const choices = ours.map(({ metadata }) => metadata.name).join(" or ");
    for (const object of (await listWatched(usedBy)) ?? []) {
      const name = fieldOf(object, usedBy.field);
      if (typeof name === "string" && !names.has(name)) {
        yield warning(
          "ClassNotFound",
          nameOf(usedBy.kind, object),
          `${kind} ${JSON.stringify(name)} does not exist.`,
          choices === "" ? "Create the class." : `Create the class, or set ${usedBy.field} to ${choices}.`,
        );
      }
    }
  }
}
