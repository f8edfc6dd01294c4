/**
 * The sidecar that HAProxy calls over a Unix socket for the steps of an OpenID Connect sign-in. Each request carries its
 * policy, and cookies hold the sessions, so any pod can serve any step. HAProxy checks sessions without the sidecar.
 */
import { once } from "node:events";
import { rmSync } from "node:fs";
import { createServer, type IncomingHttpHeaders, type IncomingMessage, type ServerResponse } from "node:http";
import type { Logger } from "pino";
import { startMetricsServer } from "../../common/metrics-server.ts";
import { explainDenial } from "./denial.ts";
import { describeFailure } from "./failures.ts";
import { finishFlow, startFlow } from "./flow.ts";
import { SignInMetrics } from "./metrics.ts";
import { Providers } from "./providers.ts";
import { Refresher } from "./refresh.ts";
import { formatPage, type Reply } from "./reply.ts";
import { type ClientRequest, parseRequest, parseSettings, type Settings } from "./request.ts";
import { signOut } from "./sign-out.ts";
import { Store, type ValkeyOptions } from "./store.ts";

const MAX_HEADER_BYTES = 65_536;

interface SidecarOptions {
  readonly socket: string;
  readonly timeoutMs: number;
  readonly metricsAddress?: { readonly host?: string; readonly port: number };
  readonly valkey?: ValkeyOptions | undefined;
  readonly log: Logger;
  readonly wallClock: () => number;
}

type Step = (request: ClientRequest, policies: readonly Settings[]) => Reply | Promise<Reply>;

function createSteps(providers: Providers, store: Store, timeoutMs: number): ReadonlyMap<string, Step> {
  const refresher = new Refresher(providers, store, timeoutMs);
  return new Map<string, Step>([
    ["start", (request, [settings]) => startFlow(providers, request, settings!)],
    ["callback", (request, [settings]) => finishFlow(providers, request, settings!)],
    ["refresh", (request, [settings]) => refresher.refresh(request, settings!)],
    ["sign-out", (request, policies) => signOut(providers, store, request, policies)],
    ["deny", (request, [settings]) => explainDenial(request, settings!)],
  ]);
}

async function runStep(step: Step, headers: IncomingHttpHeaders, nowMs: number, log: Logger): Promise<Reply> {
  try {
    const request = parseRequest(headers, nowMs);
    if (request === undefined) {
      return { status: 400, reason: "invalid_host", page: formatPage("Sign-in failed", "The host name is invalid.") };
    }
    const policies = parseSettings(headers);
    const reply = await step(request, policies);
    const { reason, problem } = reply;
    if (problem !== undefined) {
      const policy = policies.map(({ name }) => name).join(", ");
      log.warn({ event: "sign_in_failed", policy, host: request.host, reason, problem }, "A login step failed");
    }
    return reply;
  } catch (error) {
    log.error({ event: "sign_in_error", problem: describeFailure(error) }, "A login step failed unexpectedly");
    return { status: 503, reason: "internal_error", page: formatPage("Sign-in is unavailable", "Try again later.") };
  }
}

function sendReply(response: ServerResponse, { status, reason, location, cookies = [], page = "" }: Reply): void {
  response.writeHead(status, {
    "x-haptic-reason": reason,
    "set-cookie": [...cookies],
    "content-length": Buffer.byteLength(page),
    ...(location !== undefined && { location }),
    ...(page !== "" && { "content-type": "text/html; charset=utf-8" }),
  });
  // With a string, Node would encode the headers as UTF-8 too, which changes the bytes of a client's URI.
  response.end(Buffer.from(page));
}

export async function runSignIn(options: SidecarOptions): Promise<{ close(): Promise<void> }> {
  const { socket, timeoutMs, metricsAddress, log, wallClock } = options;
  const metrics = new SignInMetrics();
  const providers = new Providers({ timeoutMs, log, metrics });
  const store = new Store(options.valkey, log);
  const steps = createSteps(providers, store, timeoutMs);

  async function handle({ url = "", headers }: IncomingMessage, response: ServerResponse): Promise<void> {
    const step = url.slice(1);
    if (!steps.has(step)) return void response.writeHead(404, { "content-length": 0 }).end();
    const stopTimer = metrics.duration.startTimer({ step });
    const reply = await runStep(steps.get(step)!, headers, wallClock(), log.child({ step }));
    stopTimer();
    metrics.requests.inc({ step, result: reply.reason });
    sendReply(response, reply);
  }

  const server = createServer({ maxHeaderSize: MAX_HEADER_BYTES }, (request, response) => {
    handle(request, response).catch(() => response.destroy());
  });
  const metricsServer = metricsAddress && (await startMetricsServer(metrics.registry, metricsAddress));
  const close = async (): Promise<void> => {
    // Running steps finish first, because a lost refresh response signs its user out.
    await new Promise((resolve) => server.close(resolve));
    store.close();
    providers.close();
    await metricsServer?.close();
  };
  // A killed container leaves its socket file behind.
  rmSync(socket, { force: true });
  await once(server.listen(socket), "listening").catch(async (error: unknown) => {
    await close();
    throw error;
  });
  return { close };
}
