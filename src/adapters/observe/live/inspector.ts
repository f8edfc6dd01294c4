/**
 * Stately's inspection protocol. Messages carry definitions, state values and event types, but no context, input,
 * output or payload.
 */
import type { IncomingMessage, Server } from "node:http";
import type { Duplex } from "node:stream";
import { WebSocketServer } from "ws";
import type { WebSocket } from "ws";
import type { AnyActorRef, InspectionEvent } from "xstate";
import type { LiveFeed } from "./feed.ts";

const PROTOCOL_VERSION = "0.7.2";
const MAX_TOOLS = 4;
/** A slower client is disconnected, and gets the current state when it reconnects. */
const BACKLOG_LIMIT = 4 << 20;

/** A machine's definition without data. Functions become their names. */
function definitionOf(actor: AnyActorRef): string {
  const { logic } = actor as unknown as { readonly logic?: { readonly config?: object } };
  if (typeof logic?.config !== "object") return JSON.stringify({ id: actor.id });
  return JSON.stringify(logic.config, (key, value: unknown) => {
    if (key === "context" || key === "input" || key === "output" || key === "params") return undefined;
    return typeof value === "function" ? { type: value.name } : value;
  });
}

/**
 * The name to show for an actor. One with a generated id, such as `x:7`, or the generic id `component` is named after
 * its state machine.
 */
function nameOf(actor: AnyActorRef): string {
  const { logic } = actor as unknown as { readonly logic?: { readonly id?: string } };
  return actor.id === actor.sessionId || actor.id === "component" ? (logic?.id ?? actor.id) : actor.id;
}

/** Returns undefined if the snapshot is not readable yet, because XState announces an actor before that. */
function tryGetSnapshot(actor: AnyActorRef): unknown {
  try {
    return actor.getSnapshot();
  } catch {
    return undefined;
  }
}

function snapshotOf(snapshot: unknown): object {
  const { status, value } = (snapshot ?? {}) as { readonly status?: unknown; readonly value?: unknown };
  return { status: status ?? "active", ...(value !== undefined && { value }), context: {} };
}

export function messageOf(event: InspectionEvent, number: number, epochMs: number): object | undefined {
  const actor = event.actorRef as AnyActorRef;
  const common = {
    _version: PROTOCOL_VERSION,
    id: String(number),
    sessionId: actor.sessionId,
    rootId: event.rootId,
    createdAt: String(epochMs),
  };
  const parent = (actor as { readonly _parent?: AnyActorRef })._parent;
  switch (event.type) {
    case "@xstate.actor":
      return {
        ...common,
        type: event.type,
        name: nameOf(actor),
        parentId: parent?.sessionId,
        definition: definitionOf(actor),
        snapshot: snapshotOf(tryGetSnapshot(actor)),
      };
    case "@xstate.event":
      return {
        ...common,
        type: event.type,
        event: { type: event.event.type },
        sourceId: event.sourceRef?.sessionId,
      };
    case "@xstate.snapshot":
      return {
        ...common,
        type: event.type,
        event: { type: event.event.type },
        snapshot: snapshotOf(event.snapshot),
      };
    case "@xstate.transition":
    case "@xstate.microstep":
    case "@xstate.action":
      return undefined;
  }
}

const findRoot = (actor: AnyActorRef): AnyActorRef => (actor._parent === undefined ? actor : findRoot(actor._parent));

/**
 * Streams to an open socket until it closes. Each actor is announced after its parent and before its events.
 * Returns a function that announces all actors again.
 */
export function streamInspection(socket: WebSocket, feed: LiveFeed): () => void {
  let announced = new WeakSet<AnyActorRef>();
  let count = 0;
  const send = (event: InspectionEvent): void => {
    if (socket.readyState !== socket.OPEN) return;
    if (socket.bufferedAmount > BACKLOG_LIMIT) return socket.terminate();
    count += 1;
    const message = messageOf(event, count, feed.wallClock());
    if (message !== undefined) socket.send(JSON.stringify(message));
  };
  const announce = (actor: AnyActorRef | undefined): void => {
    if (actor === undefined || announced.has(actor)) return;
    announced.add(actor);
    announce(actor._parent);
    send({ type: "@xstate.actor", actorRef: actor, rootId: findRoot(actor).sessionId });
  };
  const unsubscribe = feed.inspect((event) => {
    announce(event.actorRef as AnyActorRef);
    if (event.type === "@xstate.event") announce(event.sourceRef as AnyActorRef | undefined);
    if (event.type !== "@xstate.actor") send(event);
  });
  for (const actor of feed.actors()) announce(actor);
  socket.on("close", unsubscribe);
  socket.on("error", () => socket.terminate());
  return () => {
    announced = new WeakSet();
    for (const actor of feed.actors()) announce(actor);
  };
}

/** Accepts inspection clients at `path`. Returns a function that closes all connections. */
export function serveInspection(
  server: Server,
  path: string,
  feed: LiveFeed,
  admits: (request: IncomingMessage) => boolean,
): () => void {
  const sockets = new WebSocketServer({ noServer: true, maxPayload: 1_024 });
  const upgrade = (request: IncomingMessage, stream: Duplex, head: Buffer): void => {
    // Node removes its error handler on an upgrade. Without this one, a connection reset would crash the process.
    stream.on("error", () => stream.destroy());
    const { origin, host } = request.headers;
    const isSameOrigin = origin === undefined || origin === `http://${host}`;
    const matchesPath = URL.parse(request.url ?? "/", "http://localhost")?.pathname === path;
    if (!matchesPath || !isSameOrigin || !admits(request) || sockets.clients.size >= MAX_TOOLS) {
      stream.end("HTTP/1.1 403 Forbidden\r\nconnection: close\r\ncontent-length: 0\r\n\r\n");
      return;
    }
    sockets.handleUpgrade(request, stream, head, (socket) => streamInspection(socket, feed));
  };
  server.on("upgrade", upgrade);
  return () => {
    for (const socket of sockets.clients) socket.terminate();
    sockets.close();
  };
}
