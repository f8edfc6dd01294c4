/** `haptic rate-limiter`: the sidecar that keeps shared rate limits in Valkey. */
import { pino } from "pino";
import { runRateLimiter } from "../sidecars/ratelimit/index.ts";
import { defineCommand } from "./program/command.ts";
import { milliseconds } from "./program/flags.ts";
import { stopSignal } from "./program/signals.ts";
import { readStoreFlags, STORE_FLAGS, STORE_PASSWORD_HELP } from "./program/store-flags.ts";

export const command = defineCommand({
  description: "Answer HAProxy's shared rate limit checks from Valkey, until SIGTERM, SIGUSR1 or SIGINT.",
  flags: {
    socket: {
      value: "path",
      default: "/etc/haproxy/haproxy-worker.sock.limiter",
      help: "Socket on which HAProxy connects with SPOP",
    },
    ...STORE_FLAGS,
    timeout: { value: "duration", default: "50ms", parse: milliseconds, help: "Time to wait for the store" },
  },
  epilog: `Give either --store or --sentinel. ${STORE_PASSWORD_HELP}`,
  async run({ socket, timeout, ...flags }) {
    const log = pino({ level: process.env["LOG_LEVEL"]?.toLowerCase() ?? "info" });
    const limiter = await runRateLimiter(socket, { ...readStoreFlags(flags), timeoutMs: timeout, log });
    await stopSignal();
    limiter.close();
    return 0;
  },
});
