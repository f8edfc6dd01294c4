import { checkLuaMembers } from "./lua-members.ts";
import { checkNativeFields } from "./native-fields.ts";
import { checkSettings } from "./settings.ts";
import type { LibraryFile } from "./sources.ts";
import { checkTemplateFields } from "./template-fields.ts";

/** All unknown names in the libraries, each as `FILE:LINE: PROBLEM`. */
export const checkNames = (files: readonly LibraryFile[]): string[] => [
  ...checkSettings(files),
  ...checkTemplateFields(files),
  ...checkLuaMembers(files),
  ...checkNativeFields(files),
];
