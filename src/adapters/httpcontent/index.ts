/** The content behind the templates' `http` and `blob` functions. See docs/guides/http-content.md. */
export { AllowList, LOCAL_ALLOW_LIST } from "./allow-list.ts";
export { ClientLists, type ListInUse, NO_LIST } from "./client-lists.ts";
export { ContentStore, type Contents } from "./content-store.ts";
export { directSources, storedSources } from "./direct.ts";
export { download } from "./download.ts";
export { Downloads } from "./downloads.ts";
