/**
 * Watches the Secret with the username and password for agents without TLS (the legacy setup), so that they can be
 * rotated.
 */
import { checkBasic, type BasicCredentials, type ClientBasic } from "../../../agent/client.ts";
import type { KubeClient } from "../../../adapters/kube/types.ts";
import type { KubeObject } from "../../../engine/stores/types.ts";
import type { Log } from "../../ports.ts";

/** The Secret's keys, as documented for `credentialsSecretRef` in the CRD. */
const KEYS = { username: "dataplane_username", password: "dataplane_password" } as const;

export interface FollowedCredentials {
  /** Returns the last valid credentials. They stay in use if the Secret is deleted or becomes invalid. */
  readonly current: ClientBasic;
  close(): void;
}

/** Starts the watch. Logs name the Secret and the problem, never its content. */
export function followCredentials(
  kube: Pick<KubeClient, "listWatch">,
  secret: { readonly namespace: string; readonly name: string },
  log: Log,
): FollowedCredentials {
  const named = `Secret ${secret.namespace}/${secret.name}`;
  let current: BasicCredentials | undefined;
  let listed: KubeObject | undefined;
  const take = (object: KubeObject | undefined): void => {
    const read = object === undefined ? `${named} is not there` : readCredentials(object, named);
    if (typeof read !== "string") {
      current = read;
    } else if (current === undefined) {
      log.error({ event: "credentials.missing", secret: named, reason: read }, "No credentials for the agents");
    } else {
      log.warn(
        { event: "credentials.invalid", secret: named, reason: read },
        "Invalid agent credentials; keeping the previous ones",
      );
    }
  };
  const subscription = kube
    .listWatch(
      { apiVersion: "v1", resource: "secrets", namespace: secret.namespace },
      { fieldSelector: `metadata.name=${secret.name}` },
    )
    .subscribe({
      next: (signal) => {
        switch (signal.type) {
          case "RELIST":
            listed = undefined;
            return;
          case "PAGE":
            listed = signal.objects.find(({ metadata }) => metadata.name === secret.name) ?? listed;
            return;
          case "SYNCED":
            return take(listed);
          case "ADDED":
          case "MODIFIED":
            return take(signal.object);
          case "DELETED":
            return take(undefined);
          case "FAULT":
            return log.warn(
              { event: "credentials.read_failed", secret: named, err: signal.error },
              "Failed to read the agent credentials Secret",
            );
          case "BOOKMARK":
        }
      },
      error: (error: unknown) =>
        log.error(
          { event: "credentials.watch_failed", secret: named, err: error },
          "Watch of the agent credentials Secret ended",
        ),
    });
  return { current: () => current, close: () => subscription.unsubscribe() };
}

/** Returns the credentials, or an error message. */
function readCredentials(object: KubeObject, named: string): BasicCredentials | string {
  const data = (object["data"] ?? {}) as Readonly<Record<string, unknown>>;
  const read = (key: string): string => {
    const text = data[key];
    return typeof text === "string" ? Buffer.from(text, "base64").toString("utf8") : "";
  };
  const credentials = { username: read(KEYS.username), password: read(KEYS.password) };
  const lacking = Object.entries(KEYS).flatMap(([field, key]) =>
    credentials[field as keyof typeof KEYS] === "" ? [key] : [],
  );
  if (lacking.length > 0) return `${named} has no ${lacking.join(" and no ")}`;
  return checkBasic(credentials, `${named}: ${KEYS.username}`, `${named}: ${KEYS.password}`) ?? credentials;
}
