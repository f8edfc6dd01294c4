/** The operator's client lists, whose addresses a tenant can rarely read. */
import type { HAProxyTemplateConfigSpec } from "../../../engine/config/index.ts";
import type { ClientExplanation } from "../../../diagnosis/client/index.ts";
import { settingsOf } from "../../input/settings.ts";

interface SourceSettings {
  readonly configMap?: string;
}

interface ListSettings extends SourceSettings {
  readonly routes?: string;
  readonly logOnly?: boolean;
  readonly sources?: readonly SourceSettings[];
}

interface Name {
  readonly namespace: string;
  readonly name: string;
}

export interface ListSource {
  readonly list: string;
  readonly isForAllRoutes: boolean;
  /** Undefined for a download. */
  readonly configMap: Name | undefined;
}

function parseName(reference: unknown): Name | undefined {
  const [, namespace, name] = /^([-a-z\d]+)\/([-.a-z\d]+)$/.exec(String(reference)) ?? [];
  return namespace === undefined || name === undefined ? undefined : { namespace, name };
}

/** The sources of the lists that can reject a client. Only the render validates the settings, so any may be invalid. */
export function listClientListSources(spec: HAProxyTemplateConfigSpec): ListSource[] {
  const lists = (settingsOf(spec)["clientLists"] ?? {}) as Readonly<Record<string, ListSettings | null>>;
  return Object.entries(lists).flatMap(([list, settings]) => {
    if (settings === null || settings.logOnly === true) return [];
    return [settings.sources ?? settings].flat().map((source: SourceSettings | null) => ({
      list,
      isForAllRoutes: settings.routes === "all",
      configMap: parseName(source?.configMap),
    }));
  });
}

/** One condition for each list that applies to the request, and has one of these sources. */
export function describeUnreadLists(unread: readonly ListSource[], { steps }: ClientExplanation): string[] {
  const named = new Set(steps.filter(({ name }) => name === "client_list").map(({ fields }) => fields["name"]));
  const conditions = unread
    .filter(({ list, isForAllRoutes }) => isForAllRoutes || named.has(list))
    .map(({ list, configMap }) => {
      const reason =
        configMap === undefined
          ? `only the controller has the current download of the client list ${list}`
          : `you may not read the ConfigMap ${configMap.namespace}/${configMap.name} of the client list ${list}`;
      return `The result may not be real, because ${reason}.`;
    });
  return [...new Set(conditions)];
}
