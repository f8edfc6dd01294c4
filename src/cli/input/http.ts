/** Supplies the content that templates request with `http.Fetch`, for commands that render outside the controller. */
import { AllowList, directSources, LOCAL_ALLOW_LIST } from "../../adapters/httpcontent/index.ts";
import type { ExternalSource } from "../../engine/render/index.ts";

export const fetchFlag = {
  help: "Download the sources of http.Fetch and blob.Fetch, within HTTP_FETCH_ALLOW; otherwise they are empty",
} as const;

export const httpSources = (fetch: boolean, note: (message: string) => void): Record<string, ExternalSource> =>
  directSources(fetch ? new AllowList(process.env["HTTP_FETCH_ALLOW"] ?? LOCAL_ALLOW_LIST) : undefined, note);
