/**
 * The environment of `haproxy -c`. HAProxy expands variables while it parses, so the check needs the ones that the pods
 * have.
 */
import { existsSync } from "node:fs";

const PREFIX = "HAPTIC_HAPROXY_ENV_";

export function forwardedVariables(env: NodeJS.ProcessEnv): (readonly [string, string])[] {
  return Object.entries(env).flatMap(([name, value = ""]) =>
    name.startsWith(PREFIX) ? [[name.slice(PREFIX.length), value] as const] : [],
  );
}

/** `HAPTIC_HAPROXY_ENV_NAME` becomes `NAME`. A downloaded HAProxy can be a script, which needs `PATH`. */
export function forwardedEnvironment(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return { ...Object.fromEntries(forwardedVariables(env)), PATH: "/usr/bin:/bin" };
}

/** Other variables are inherited only outside a pod, where the user's shell sets them. */
export function haproxyEnvironment(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return {
    ...(env["KUBERNETES_SERVICE_HOST"] === undefined && env),
    ...forwardedEnvironment(env),
    ...(env["PATH"] !== undefined && { PATH: env["PATH"] }),
  };
}

/**
 * HAProxy rejects a configuration that uses the system's CAs if their folder is missing. The pods have one, so a check
 * on a machine without it takes the root folder, which only causes a warning.
 */
export function checkEnvironment(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const inherited = haproxyEnvironment(env);
  const folders = [inherited["SSL_CERT_DIR"] ?? "", "/etc/ssl/certs"];
  return { ...inherited, SSL_CERT_DIR: folders.find((folder) => existsSync(folder)) ?? "/" };
}
