/** Runs a kubeconfig's credential plugin (`client.authentication.k8s.io`). */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { resolve } from "node:path";
import { text } from "node:stream/consumers";
import { isatty } from "node:tty";
import { KubeConfigError, messageOf } from "../../../common/errors.ts";
import type { Cluster, ExecConfig, SelectedContext } from "./kubeconfig-files.ts";

export interface ExecCredential {
  readonly token?: string;
  readonly clientCertificateData?: string;
  readonly clientKeyData?: string;
  readonly expirationTimestamp?: string;
}

/** Long enough for a login in a browser. Requests that wait for the plugin keep their own timeout. */
const TIMEOUT_MS = 120_000;

/** The plugin inherits standard error, so that login prompts are shown. Throws KubeConfigError. */
export async function runExecPlugin(
  exec: ExecConfig,
  { cluster, userDirectory }: SelectedContext,
  ca: string | undefined,
  signal: AbortSignal | undefined,
): Promise<ExecCredential> {
  const fail = (problem: string): KubeConfigError =>
    new KubeConfigError(`the credential plugin ${exec.command} ${problem}`, {
      hint: exec.installHint ?? "check that kubectl works with this kubeconfig",
    });
  const interactive = exec.interactiveMode !== "Never" && isatty(0);
  if (exec.interactiveMode === "Always" && !interactive) throw fail("requires a terminal");
  const spec = { interactive, ...(exec.provideClusterInfo === true && { cluster: describeCluster(cluster, ca) }) };
  const child = spawn(
    exec.command.includes("/") ? resolve(userDirectory, exec.command) : exec.command,
    exec.args ?? [],
    {
      env: {
        ...process.env,
        ...Object.fromEntries((exec.env ?? []).map(({ name, value }) => [name, value])),
        KUBERNETES_EXEC_INFO: JSON.stringify({ apiVersion: exec.apiVersion, kind: "ExecCredential", spec }),
      },
      stdio: [interactive ? "inherit" : "ignore", "pipe", "inherit"],
      signal,
      killSignal: "SIGKILL",
    },
  );
  const timeout = AbortSignal.timeout(TIMEOUT_MS);
  const [output] = await Promise.all([text(child.stdout), once(child, "close", { signal: timeout })]).catch(
    (error: unknown) => {
      child.kill("SIGKILL");
      child.stdout.destroy();
      throw fail(timeout.aborted ? `timed out after ${TIMEOUT_MS / 1000} s` : `failed: ${messageOf(error)}`);
    },
  );
  if (child.exitCode !== 0) throw fail(`exited with ${child.exitCode ?? child.signalCode}`);
  const status = parseStatus(output);
  if (!status?.token && !status?.clientKeyData) throw fail("did not print an ExecCredential with a token or key");
  return status;
}

function parseStatus(output: string): ExecCredential | undefined {
  try {
    return (JSON.parse(output) as { status?: ExecCredential }).status;
  } catch {
    // The parser's message quotes the output, which may be a token.
    return undefined;
  }
}

function describeCluster({ extensions, ...cluster }: Cluster, ca: string | undefined): object {
  return {
    ...cluster,
    "certificate-authority": undefined,
    "certificate-authority-data": ca && Buffer.from(ca).toString("base64"),
    config: extensions?.find(({ name }) => name === "client.authentication.k8s.io/exec")?.extension,
  };
}
