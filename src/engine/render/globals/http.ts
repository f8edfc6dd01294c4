/**
 * The globals `http` and `blob`. They read two entries of `RenderContext.external`: `http` gives a response body or
 * null, and `httpPending` whether a URL has no content yet. A controller adds `clientList`, which remembers answers.
 */
import { hash } from "node:crypto";
import { isRecord } from "../../../common/json.ts";
import { hostObject, type HostObject, type Suspension, TemplateFault } from "../../templating/index.ts";
import type { Run } from "../graph/run.ts";
import { type ClientList, digestOfConfigMap, type ListSource, mergeList } from "./client-list.ts";
import { checkUrl, type HttpBody, type HttpRequest, parseRequest, redactUrl } from "./http-request.ts";

function read(run: Run, call: HttpRequest["call"], url: string, rest: readonly unknown[]): HttpBody | null {
  const isAdmission = run.scope.inputs.context.renderMode === "admission";
  return readRequest(run, parseRequest({ call, url, isAdmission, reader: run.job.id.order }, rest));
}

function readRequest(run: Run, request: HttpRequest): HttpBody | null {
  const { call, url, isAdmission } = request;
  run.recorder.requests.add(request);
  // This run has read a Kubernetes object whose content is not loaded yet, so the request may be wrong. The run will be
  // repeated after loading.
  if (run.suspended) return null;
  const body = run.external("http", request.key, request) as HttpBody | null;
  // The admission webhook never fetches, so failing there would forever deny the first object that uses a new URL.
  if (body === null && request.critical && !isAdmission) {
    throw new TemplateFault(
      `${call}: ${redactUrl(url)} is critical and has no content yet`,
      "the Events of the configuration give the cause; outside a cluster, pass --fetch",
    );
  }
  return body;
}

const isPending = (run: Run, url: string): boolean =>
  run.external("httpPending", run.recorder.requests.sourceOf(url) ?? url, { url }) !== false;

function parseSource(given: unknown): ListSource {
  const { url, options = {}, auth, name, object, isUnreadable } = isRecord(given) ? given : {};
  if (typeof url === "string") {
    // A list is the same for admission, which must not make a controller merge it again.
    const request = parseRequest({ call: "http.AddressList", url, isAdmission: false, reader: "" }, [options, auth]);
    return { source: request.source, url, request };
  }
  if (typeof name !== "string") throw new TemplateFault("http.ClientList: each source needs a url or a name");
  const configMap = isRecord(object) ? object : undefined;
  return { source: hash("sha256", name), url: name, configMap, isUnreadable: isUnreadable === true };
}

function* readClientList(run: Run, name: string, action: string, given: unknown[]): Generator<Suspension, unknown> {
  if (action !== "deny" && action !== "allow") throw new TemplateFault("http.ClientList: action must be deny or allow");
  const id = `${name} ${action}`;
  const sources = given.map(parseSource);
  const revisions = sources.map(({ source, request, configMap, isUnreadable }) =>
    [source, request?.key, configMap && digestOfConfigMap(configMap), isUnreadable].join(),
  );
  const list: ClientList = { id, name, isAllowList: action === "allow", sources, key: [id, ...revisions].join(" ") };
  // The run will be repeated once its ConfigMaps and Secrets are loaded.
  if (run.suspended) return { content: "", sources: [] };
  const remembered = run.external("clientList", list.key, list);
  if (remembered !== null) return remembered;
  const downloads = sources.map(({ request, url }) => {
    const body = request && readRequest(run, request);
    return body && !isPending(run, url) ? body : undefined;
  });
  const steps = mergeList(list, downloads);
  for (let step = steps.next(); ; step = steps.next()) {
    if (step.done === true) return step.value.result;
    yield { kind: "slice" };
  }
}

export function httpGlobals(current: () => Run): Record<"http" | "blob", HostObject> {
  return {
    http: hostObject("Http", {
      Fetch: (url: string, ...rest: readonly unknown[]): string => read(current(), "http.Fetch", url, rest)?.data ?? "",
      KeySet: (url: string, ...rest: readonly unknown[]): string =>
        read(current(), "http.KeySet", url, rest)?.data ?? "",
      AddressList: (url: string, ...rest: readonly unknown[]): string =>
        read(current(), "http.AddressList", url, rest)?.data ?? "",
      ClientList: (name: string, action: string, sources: unknown[] | null) =>
        readClientList(current(), name, action, sources ?? []),
      Pending(url: string): boolean {
        checkUrl(url, "http.Pending");
        return isPending(current(), url);
      },
    }),
    blob: hostObject("Blob", {
      Fetch(url: string, ...rest: readonly unknown[]): string {
        const body = read(current(), "blob.Fetch", url, rest);
        return body === null ? "" : current().recorder.files.addBlob(body);
      },
    }),
  };
}
