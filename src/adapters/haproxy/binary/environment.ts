/**
 * The environment of `haproxy -c`. HAProxy expands variables while it parses, so the check needs the ones that the pods
 * have.
 */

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
