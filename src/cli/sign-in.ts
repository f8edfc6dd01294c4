/** `haptic sign-in`: the sidecar for OpenID Connect sign-in. */
import { pino } from "pino";
import { runSignIn } from "../sidecars/signin/index.ts";
import { defineCommand } from "./program/command.ts";
import { integer, milliseconds } from "./program/flags.ts";
import { stopSignal } from "./program/signals.ts";
import { readStoreFlags, STORE_FLAGS, STORE_PASSWORD_HELP } from "./program/store-flags.ts";

export const command = defineCommand({
  description: "Handle OpenID Connect login, refresh and logout for HAProxy, until SIGTERM, SIGUSR1 or SIGINT.",
  flags: {
    socket: {
      value: "path",
      default: "/etc/haproxy/haproxy-worker.sock.sign-in",
      help: "Socket on which HAProxy connects with HTTP",
    },
    timeout: {
      value: "duration",
      default: "7s",
      parse: milliseconds,
      help: "Time to wait for a provider in one step. HAProxy waits 10s for the step",
    },
    "metrics-port": { value: "port", parse: integer(1, 65_535), help: "Port of /metrics (default: no metrics)" },
    "metrics-host": { value: "address", help: "Listen address of /metrics (default: all)" },
    ...STORE_FLAGS,
  },
  epilog:
    "NODE_EXTRA_CA_CERTS names a PEM file with further CAs for the providers' certificates. " +
    `With --store or --sentinel, pods share their refreshes. ${STORE_PASSWORD_HELP}`,
  async run({ socket, timeout, "metrics-port": port, "metrics-host": host, ...flags }) {
    const hasStore = (flags.store ?? flags["store-ca-file"] ?? flags.sentinel[0]) !== undefined;
    const sidecar = await runSignIn({
      socket,
      timeoutMs: timeout,
      valkey: hasStore ? readStoreFlags(flags) : undefined,
      wallClock: Date.now,
      ...(port !== undefined && { metricsAddress: { port, ...(host !== undefined && { host }) } }),
      log: pino({ level: process.env["LOG_LEVEL"]?.toLowerCase() ?? "info" }),
    });
    await stopSignal();
    await sidecar.close();
    return 0;
  },
});
