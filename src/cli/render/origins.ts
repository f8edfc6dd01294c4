/** Finds the origin of each rendered line by rendering again, with provenance marks and without post-processors. */
import { joinBlocks } from "../../plan/index.ts";
import type { PlanFile } from "../../plan/types.ts";
import type { RenderContext } from "../../render/index.ts";
import { compile } from "../input/compile.ts";
import type { Templates } from "../input/loading.ts";
import { explained, type ExplainedFile } from "./explain-lines.ts";

type Processing = { readonly postProcessing?: unknown };

function unprocessed<T extends Processing>(entry: T): Omit<T, "postProcessing"> {
  const { postProcessing: _, ...rest } = entry;
  return rest;
}

function withoutProcessors(spec: Templates["spec"]): Templates["spec"] {
  const all = <T extends Processing>(entries: Readonly<Record<string, T>> | undefined): Record<string, T> =>
    Object.fromEntries(Object.entries(entries ?? {}).map(([name, entry]) => [name, unprocessed(entry) as T]));
  const { haproxyConfig, maps, files, sslCertificates } = spec;
  return {
    ...spec,
    ...(haproxyConfig !== undefined && { haproxyConfig: unprocessed(haproxyConfig) as typeof haproxyConfig }),
    ...(maps !== undefined && { maps: all(maps) }),
    ...(files !== undefined && { files: all(files) }),
    ...(sslCertificates !== undefined && { sslCertificates: all(sslCertificates) }),
  };
}

export async function traceOrigins(
  files: readonly PlanFile[],
  templates: Templates,
  context: RenderContext,
): Promise<ExplainedFile[]> {
  const { createService, provenance } = await compile(
    { ...templates, spec: withoutProcessors(templates.spec) },
    { provenance: true },
  );
  const outcome = await createService().render(context, new AbortController().signal);
  const marked = new Map([...(outcome.result?.plan.files.entries() ?? [])].map(([, file]) => [file.path, file]));
  return files
    .filter(({ secret }) => !secret)
    .map(({ path, blocks }) => {
      const made = marked.get(path);
      const lines = made === undefined ? [] : provenance!.linesOf(joinBlocks(made.blocks).toString("utf8"));
      return { path, lines: explained(joinBlocks(blocks).toString("utf8"), lines) };
    });
}
