/** Pulls the layers of an image from an OCI registry, anonymously, and verifies everything that has a digest. */
import { createHash } from "node:crypto";
import { getCACertificates } from "node:tls";
import { type Dispatcher, EnvHttpProxyAgent, request } from "undici";
import { readAtMost } from "../../../common/streams.ts";

export interface ImageReference {
  /** `https://HOST[:PORT]`, or `http://…` if `reference` is a digest. */
  readonly origin: string;
  readonly repository: string;
  /** A tag or a digest. */
  readonly reference: string;
}

export interface PullOptions {
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly signal?: AbortSignal | undefined;
  readonly onProgress: (bytes: number, totalBytes: number) => void;
}

interface Descriptor {
  readonly mediaType: string;
  readonly digest: string;
  readonly size: number;
  readonly platform?: { readonly os: string; readonly architecture: string };
}

/** An index has `manifests`, and an image has `layers`. */
interface Manifest {
  readonly manifests?: readonly Descriptor[];
  readonly layers?: readonly Descriptor[];
}

export interface Layer {
  readonly mediaType: string;
  readonly data: Buffer;
}

const MANIFEST_TYPES = [
  "application/vnd.oci.image.index.v1+json",
  "application/vnd.oci.image.manifest.v1+json",
  "application/vnd.docker.distribution.manifest.list.v2+json",
  "application/vnd.docker.distribution.manifest.v2+json",
].join(", ");
const MAX_JSON_BYTES = 4 * 2 ** 20;
const MAX_IMAGE_BYTES = 2 ** 30;
const MAX_REDIRECTS = 5;
const IDLE_TIMEOUT_MS = 30_000;
const REFERENCE =
  /^(?:(https?):\/\/)?([\w.-]+(?::\d+)?)\/([a-z\d][a-z\d._/-]*)(?::(\w[\w.-]*))?(?:@(sha256:[a-f\d]{64}))?$/;

const isDigest = (reference: string): boolean => reference.startsWith("sha256:");

export function parseImageReference(text: string, defaultTag: string): ImageReference {
  const [, scheme = "https", host, repository, tag = defaultTag, digest] = REFERENCE.exec(text) ?? [];
  if (host === undefined || repository === undefined) throw new Error("expected HOST/REPOSITORY[:TAG][@sha256:DIGEST]");
  if (scheme === "http" && digest === undefined) throw new Error("plain HTTP requires a digest: add @sha256:DIGEST");
  const origin = `${scheme}://${host === "docker.io" ? "registry-1.docker.io" : host}`;
  return { origin, repository, reference: digest ?? tag };
}

function createDispatcher(environment: PullOptions["environment"]): Dispatcher {
  const read = (name: string): string => environment[name.toLowerCase()] || environment[name] || "";
  const readProxy = (name: string): string => read(name).replace(/^(?!$|\w+:\/\/)/, "http://");
  // A company's CA is usually in the system's store, which Node ignores by default.
  const tls = { ca: [...getCACertificates("default"), ...getCACertificates("system")], rejectUnauthorized: true };
  return new EnvHttpProxyAgent({
    httpProxy: readProxy("HTTP_PROXY"),
    httpsProxy: readProxy("HTTPS_PROXY"),
    noProxy: read("NO_PROXY"),
    connect: tls,
    requestTls: tls,
    proxyTls: tls,
    headersTimeout: IDLE_TIMEOUT_MS,
    bodyTimeout: IDLE_TIMEOUT_MS,
  });
}

async function readBody(
  { statusCode, body }: Dispatcher.ResponseData,
  subject: string,
  maxBytes: number,
  onData?: (bytes: number) => void,
): Promise<Buffer> {
  if (statusCode !== 200) {
    await body.dump();
    const reasons: Record<number, string> = { 401: " (needs a login)", 404: " (not found)", 429: " (rate limit)" };
    throw new Error(`the registry responded with ${statusCode}${reasons[statusCode] ?? ""} for ${subject}`);
  }
  body.on("data", (chunk: Buffer) => onData?.(chunk.length));
  const data = await readAtMost(body, maxBytes);
  if (data === undefined) throw new Error(`${subject} is damaged: it is larger than ${maxBytes} bytes`);
  return data;
}

function parseJson(data: Buffer, subject: string): object {
  try {
    return { ...(JSON.parse(data.toString()) as object) };
  } catch {
    throw new Error(`${subject} is not JSON`);
  }
}

function verify(data: Buffer, digest: string, subject: string): void {
  if (`sha256:${createHash("sha256").update(data).digest("hex")}` !== digest) {
    throw new Error(`${subject} is damaged: its content does not match its digest`);
  }
}

class RegistryClient {
  readonly #image: ImageReference;
  readonly #dispatcher: Dispatcher;
  readonly #signal: AbortSignal | undefined;
  #token: string | undefined;

  constructor(image: ImageReference, dispatcher: Dispatcher, signal: AbortSignal | undefined) {
    this.#image = image;
    this.#dispatcher = dispatcher;
    this.#signal = signal;
  }

  /** Only the reference that the user gave may be a tag. */
  async getManifest(digest?: string): Promise<Manifest> {
    const reference = digest ?? this.#image.reference;
    const subject = `the manifest ${reference}`;
    const data = await readBody(await this.#get(`manifests/${reference}`), subject, MAX_JSON_BYTES);
    if (digest !== undefined || isDigest(reference)) verify(data, reference, subject);
    return parseJson(data, subject);
  }

  async getLayer({ digest, size, mediaType }: Descriptor, onData: (bytes: number) => void): Promise<Layer> {
    const subject = `the layer ${digest}`;
    const data = await readBody(await this.#get(`blobs/${digest}`), subject, size, onData);
    verify(data, digest, subject);
    return { mediaType, data };
  }

  /** Public registries also require a token, which expires after a few minutes. */
  async #get(path: string): Promise<Dispatcher.ResponseData> {
    const { origin, repository } = this.#image;
    const url = new URL(`${origin}/v2/${repository}/${path}`);
    const response = await this.#request(url);
    const challenge = String(response.headers["www-authenticate"]);
    const realm = /^Bearer .*\brealm="([^"]+)"/i.exec(challenge)?.[1];
    if (response.statusCode !== 401 || realm === undefined) return response;
    await response.body.dump();
    const tokenUrl = new URL(realm);
    const service = /\bservice="([^"]+)"/.exec(challenge)?.[1];
    if (service !== undefined) tokenUrl.searchParams.set("service", service);
    tokenUrl.searchParams.set("scope", `repository:${repository}:pull`);
    this.#token = undefined;
    const data = await readBody(await this.#request(tokenUrl), "the token", MAX_JSON_BYTES);
    const grant: { token?: string; access_token?: string } = parseJson(data, "the token");
    this.#token = grant.token ?? grant.access_token;
    return this.#request(url);
  }

  async #request(url: URL, redirects = 0): Promise<Dispatcher.ResponseData> {
    if (url.protocol !== "https:" && !isDigest(this.#image.reference)) {
      throw new Error(`the registry refers to ${url.origin}, but plain HTTP requires a digest`);
    }
    const sendsToken = this.#token !== undefined && url.origin === new URL(this.#image.origin).origin;
    const response = await request(url, {
      dispatcher: this.#dispatcher,
      signal: this.#signal ?? null,
      headers: {
        accept: `${MANIFEST_TYPES}, */*`,
        "user-agent": "haptic",
        ...(sendsToken && { authorization: `Bearer ${this.#token}` }),
      },
    }).catch((cause: NodeJS.ErrnoException) => {
      throw new Error(`cannot reach ${url.host}: ${cause.message.trim() || cause.code}`, { cause });
    });
    const { location } = response.headers;
    const isRedirect = Math.floor(response.statusCode / 100) === 3 && typeof location === "string";
    if (!isRedirect || redirects === MAX_REDIRECTS) return response;
    await response.body.dump();
    return this.#request(new URL(location, url), redirects + 1);
  }
}

/** Yields the verified layers for this machine's architecture, lowest first. */
export async function* pullLayers(image: ImageReference, options: PullOptions): AsyncGenerator<Layer> {
  const dispatcher = createDispatcher(options.environment);
  const client = new RegistryClient(image, dispatcher, options.signal);
  try {
    let manifest = await client.getManifest();
    if (manifest.manifests !== undefined) {
      const wanted = process.arch === "x64" ? "amd64" : process.arch;
      const own = manifest.manifests.find(
        ({ platform }) => platform?.os === "linux" && platform.architecture === wanted,
      );
      if (own === undefined) throw new Error(`there is no image for linux/${wanted}`);
      manifest = await client.getManifest(own.digest);
    }
    const { layers = [] } = manifest;
    const totalBytes = layers.reduce((sum, { size }) => sum + size, 0);
    if (!(totalBytes <= MAX_IMAGE_BYTES)) throw new Error("the image is larger than 1 GiB");
    let received = 0;
    const onData = (bytes: number): void => options.onProgress((received += bytes), totalBytes);
    for (const layer of layers) yield await client.getLayer(layer, onData);
  } finally {
    await dispatcher.destroy();
  }
}
