/**
 * The benchmark's API server process. It runs the embedded API, stores the objects that its parent sends, and records
 * when each change is written to the watch socket. It also serves a plain TLS socket that sends lines of HAProxy
 * commands to the floor, a minimal stand-in for the controller and agent.
 */
import { readFileSync } from "node:fs";
import { ServerResponse } from "node:http";
import { join } from "node:path";
import { createServer, type TLSSocket } from "node:tls";
import { startEmbeddedApi } from "../../../src/devcluster/api/index.ts";
import { monotonic } from "./clock.ts";
import { addressOf, sliceOf } from "./objects.ts";

export interface ApiSettings {
  readonly host: string;
  readonly port: number;
  readonly linePort: number;
  /** The folder with the certificate of the floor's TLS socket. */
  readonly lineTlsFolder: string;
  /** A folder of YAML manifests to apply at startup. */
  readonly manifests: string;
}

/**
 * A request from the parent. `mark` is text that identifies the change's watch event. `after` is a delay before the
 * change, in fractional milliseconds.
 */
export type ApiOrder = { readonly id: number } & (
  | { readonly do: "put"; readonly objects: readonly object[]; readonly mark?: string; readonly after?: number }
  | { readonly do: "status"; readonly object: object }
  | { readonly do: "delete"; readonly objects: readonly object[] }
  | { readonly do: "line"; readonly text: string; readonly after?: number }
  /** Replaces the endpoints of one Service after another, and reports completion after the last write. */
  | { readonly do: "storm"; readonly services: readonly string[]; readonly perSecond: number; readonly seconds: number }
);

export type ApiReport =
  | { readonly kind: "ready"; readonly kubeconfig: string }
  /**
   * `at` is the monotonic time at which the change was written, or 0 if it had no mark or no watcher. For a storm, it
   * is the number of events per second.
   */
  | { readonly kind: "done"; readonly id: number; readonly at: number; readonly error?: string };

interface Named {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace?: string };
}

const settings = JSON.parse(process.argv[2]!) as ApiSettings;
const api = await startEmbeddedApi(settings);

let wanted: Buffer | undefined;
let writtenAt = 0;
const { write } = ServerResponse.prototype as { write: (this: ServerResponse, ...args: unknown[]) => boolean };
ServerResponse.prototype.write = function (this: ServerResponse, ...args: unknown[]): boolean {
  const [chunk] = args;
  if (wanted !== undefined && Buffer.isBuffer(chunk) && chunk.includes(wanted)) {
    wanted = undefined;
    // Node sends a response's bytes on the next tick. This callback runs just before that.
    process.nextTick(() => {
      writtenAt = monotonic();
    });
  }
  return write.apply(this, args);
} as typeof ServerResponse.prototype.write;

let line: TLSSocket | undefined;
const read = (name: string): Buffer => readFileSync(join(settings.lineTlsFolder, name));
const lines = createServer({ cert: read("tls.crt"), key: read("tls.key"), minVersion: "TLSv1.3" }, (socket) => {
  line = socket;
  socket.setNoDelay(true);
  socket.on("error", () => undefined);
});

/** Resolves with the number of events written per second. */
async function storm(services: readonly string[], perSecond: number, seconds: number): Promise<number> {
  const began = monotonic();
  let sent = 0;
  for (let passed = 0; passed < seconds * 1_000; passed = monotonic() - began) {
    for (const due = (passed / 1_000) * perSecond; sent < due; sent++) {
      const service = services[sent % services.length]!;
      const round = Math.floor(sent / services.length);
      const endpoints = [1, 2].map((at) => ({ address: addressOf(sent * 2 + at), pod: `${service}-${at}-${round}` }));
      api.objects.apply(sliceOf(service, endpoints));
    }
    await new Promise((wake) => setTimeout(wake, 1));
  }
  return sent / seconds;
}

async function obey(order: Exclude<ApiOrder, { do: "storm" }>): Promise<number> {
  // Busy-wait, because timers cannot wait for a fraction of a millisecond.
  for (const due = monotonic() + ((("after" in order) && order.after) || 0); monotonic() < due;);
  if (order.do === "line") {
    if (line === undefined) throw new Error("nobody listens for lines");
    const at = monotonic();
    line.write(order.text);
    return at;
  }
  if (order.do === "status") {
    const { apiVersion, kind, metadata, status } = order.object as Named & { status: object };
    api.objects.patch({ apiVersion, kind, ...metadata }, { status }, "status");
    return 0;
  }
  if (order.do === "delete") {
    for (const object of order.objects) {
      const { apiVersion, kind, metadata } = object as Named;
      api.objects.delete({ apiVersion, kind, ...metadata });
    }
    return 0;
  }
  wanted = order.mark === undefined ? undefined : Buffer.from(order.mark);
  writtenAt = 0;
  for (const object of order.objects) api.objects.apply(object);
  wanted = undefined;
  await new Promise((handedOver) => setImmediate(handedOver));
  return writtenAt;
}

process.on("message", async (order: ApiOrder) => {
  let report: ApiReport;
  try {
    const at = order.do === "storm" ? await storm(order.services, order.perSecond, order.seconds) : await obey(order);
    report = { kind: "done", id: order.id, at };
  } catch (error) {
    report = { kind: "done", id: order.id, at: 0, error: String(error) };
  }
  process.send!(report);
});
process.on("disconnect", () => process.exit());
lines.listen(settings.linePort, settings.host, () => {
  process.send!({ kind: "ready", kubeconfig: api.kubeconfig } satisfies ApiReport);
});
