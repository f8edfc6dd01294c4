/** Renders two versions of a Git repository as Kustomize, Helm, Flux and Argo CD would deploy them. */
export { withScratch } from "./build/scratch.ts";
export { Tools } from "./build/tools.ts";
export { type Content, type Environment, isRouting, pairEnvironments } from "./environments.ts";
export { compareOmissions, compareStrayFiles, type Gap, listEditedMoves } from "./gaps.ts";
export { Checkout, findCheckoutRoot } from "./git/checkout.ts";
export { resolvePath, type Tree } from "./git/tree.ts";
export {
  indexLibraries,
  inferClasses,
  inferLibraries,
  inferTraefikSettings,
  selectLibraries,
  withClasses,
  withoutInvalid,
} from "./platform.ts";
export { renderTrees } from "./render.ts";
export { readSettings, type Settings, SETTINGS_FILE } from "./settings.ts";
export { compareUnreadParts, withoutForeignFields } from "./assumed-classes.ts";
export { withoutRepairedFaults } from "./repaired-files.ts";
export { findNewClasses } from "./new-classes.ts";
