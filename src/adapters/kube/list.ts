/** Paged lists. */
import { KubeError } from "../../common/errors.ts";
import type { KubeObject } from "../../engine/stores/types.ts";
import { objectName, resourcePath } from "./http/resource-path.ts";
import type { KubeTransport } from "./http/transport.ts";
import type { ListOptions, ResourceTarget } from "./types.ts";

const PAGE_SIZE = 100;
const METADATA_ONLY = "application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io,application/json";

interface ListBody {
  readonly kind?: string;
  readonly apiVersion?: string;
  readonly metadata?: { readonly resourceVersion?: string; readonly continue?: string };
  readonly items?: KubeObject[] | null;
}

export interface ListPage {
  readonly items: KubeObject[];
  /** The version of the whole list; it is the same on every page. */
  readonly resourceVersion: string;
}

/** Yields the pages of a list on demand, with an event loop turn between pages. */
export async function* readPages(
  transport: KubeTransport,
  target: ResourceTarget,
  options: ListOptions,
  signal: AbortSignal | undefined,
  counted: () => void,
): AsyncGenerator<ListPage, void> {
  let next: string | undefined;
  do {
    counted();
    const response = await transport.json({
      method: "GET",
      path: resourcePath(target),
      query: {
        limit: options.pageSize ?? PAGE_SIZE,
        continue: next,
        labelSelector: options.labelSelector,
        fieldSelector: options.fieldSelector,
      },
      signal,
      ...(options.limitMs !== undefined && { limitMs: options.limitMs }),
      ...(options.metadataOnly === true && { accept: METADATA_ONLY }),
      what: `list ${objectName(target)}`,
    });
    const body = response.body as ListBody;
    const items = body.items ?? [];
    // Items of built-in lists lack `kind` and `apiVersion`. Fill them in to match watch events.
    const kind = (body.kind ?? "").replace(/List$/, "");
    for (const item of items) {
      const writable = item as { kind?: string; apiVersion?: string };
      writable.kind ??= kind;
      writable.apiVersion ??= body.apiVersion ?? target.apiVersion;
    }
    yield { items, resourceVersion: body.metadata?.resourceVersion ?? "" };
    next = body.metadata?.continue === "" ? undefined : body.metadata?.continue;
    if (next !== undefined) await new Promise((resolve) => setImmediate(resolve));
  } while (next !== undefined);
}

/** Whether `error` is a denial in a namespace that is deleted or terminating, and so has lost its Roles. */
export async function isNamespaceGone(
  transport: KubeTransport,
  { namespace }: ResourceTarget,
  error: unknown,
  signal: AbortSignal | undefined,
): Promise<boolean> {
  if (namespace === undefined || !(error instanceof KubeError) || error.status !== 403) return false;
  const path = resourcePath({ apiVersion: "v1", resource: "namespaces" }, namespace);
  return transport.json({ method: "GET", path, signal, what: `get namespaces ${namespace}` }).then(
    ({ body }) => (body as KubeObject).metadata.deletionTimestamp !== undefined,
    // A 404 without this reason may come from a proxy.
    (failure: unknown) => failure instanceof KubeError && failure.reason === "NotFound",
  );
}
