/** `haptic live`: forwards a local port to the leader's live page. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { catchError, EMPTY, exhaustMap, from, interval } from "rxjs";
import { messageOf, UsageError } from "../common/errors.ts";
import { findLivePage, type LivePage, Release } from "../toolkit/doctor/index.ts";
import { withCluster } from "../toolkit/input/cluster.ts";
import { say } from "./output/print.ts";
import { defineCommand } from "./program/command.ts";
import { clusterFlags, integer } from "./program/flags.ts";
import { stopSignal } from "./program/signals.ts";

const LEADER_CHECK_MS = 3_000;

const describe = ({ name, isLeader }: LivePage): string =>
  isLeader ? `Forwarding to the leader, ${name}.` : `There is no leader. Forwarding to ${name}.`;

/** The address is also printed, so a missing browser is no error. */
function openBrowser(url: string): void {
  const program = { darwin: "open", win32: "explorer.exe" }[process.platform as string] ?? "xdg-open";
  spawn(program, [url], { stdio: "ignore", detached: true })
    .on("error", () => {})
    .unref();
}

async function serve(release: Release, port: number, shouldOpen: boolean): Promise<number> {
  let page = await findLivePage(release);
  const sockets = new Set<Socket>();
  const disconnect = (): void => sockets.forEach((socket) => socket.destroy());
  let lastProblem = "";
  const report = (error: unknown): void => {
    if (messageOf(error) !== lastProblem) say((lastProblem = messageOf(error)));
  };
  const server = createServer({ noDelay: true }, (socket) => {
    sockets.add(socket);
    socket.on("error", () => {}).on("close", () => sockets.delete(socket));
    release.kube.forwardPort(page, socket).catch((error: unknown) => {
      report(error);
      socket.destroy();
    });
  });
  // The page has no authentication, so only this machine may connect.
  await once(server.listen(port, "127.0.0.1"), "listening").catch((error: unknown) => {
    throw new UsageError(`--port: ${messageOf(error)}`, "Choose another port, or 0 for any free one.");
  });
  const recheck = () => from(findLivePage(release)).pipe(catchError((error) => (report(error), EMPTY)));
  const following = interval(LEADER_CHECK_MS)
    .pipe(exhaustMap(recheck))
    .subscribe({
      next(current) {
        if (describe(current) !== describe(page)) say(describe(current));
        if (current.name !== page.name) {
          lastProblem = "";
          // The page reconnects by itself.
          disconnect();
        }
        page = current;
      },
      error: report,
    });
  const stopped = stopSignal();
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/live/`;
  say(`${describe(page)} Press Ctrl-C to stop.`);
  process.stdout.write(`${url}\n`);
  if (shouldOpen) openBrowser(url);
  await stopped;
  following.unsubscribe();
  server.close();
  disconnect();
  return 0;
}

export const command = defineCommand({
  description: "Open the leader's web UI, and follow the leader until Ctrl-C.",
  flags: {
    ...clusterFlags("Namespace of the release (default: the current namespace)"),
    release: { value: "name", help: "Name of the Helm release, if the namespace has several" },
    "crd-name": { value: "name", help: "Name of the HAProxyTemplateConfig, if the namespace has several" },
    port: { value: "port", default: "6060", parse: integer(0, 65_535), help: "Port on 127.0.0.1; 0 picks a free one" },
    "no-open": { help: "Only print the address, as without a terminal" },
  },
  epilog: "It needs get and create on pods/portforward, and reads the configuration, Deployments, pods and the Lease.",
  errorExitCode: 2,
  run: (flags) =>
    withCluster(flags, (cluster) => {
      const selection = { configName: flags["crd-name"], releaseName: flags.release };
      const release = new Release(cluster, selection, new AbortController().signal);
      return serve(release, flags.port, process.stdout.isTTY && !flags["no-open"]);
    }),
});
