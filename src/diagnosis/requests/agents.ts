/** Gives the rules of a private HAProxy the stated verdicts of SPOP agents, such as the WAF. No agent is contacted. */
import type { TestVerdict } from "../../engine/config/index.ts";

/** The SPOE engine of the bundled WAF library, which tests call `waf`. */
const WAF_ENGINE = "spoa-hub";
const WAF = "waf";
/** An empty file, because HAProxy 3.0 lets only one rule use a virtual map. */
export const VERDICT_MAP = "test-verdicts.map";
/** The rule that `isolateConfig` puts in place of `send-spoe-group`. */
const AGENT_RULE = /^(\S+(?: content)?) set-var\(txn\.explain_agent\) str\(([^)]+)\)(.*)$/gm;

/** `txn.waf` makes a denial independent of the setting `denyIf`. It is part of the rule's condition, so it comes last. */
const WAF_VARIABLES: Readonly<Record<TestVerdict["verdict"], Readonly<Record<string, string>>>> = {
  allow: {},
  deny: { "txn.spoa.action": "deny", "txn.waf": "deny" },
  unavailable: { "txn.spoa.error": "1" },
};

/** The variables that the agent sets. */
export function variablesOf({ service, verdict, variables }: TestVerdict): Readonly<Record<string, string>> {
  return { ...variables, ...(service === WAF && WAF_VARIABLES[verdict]) };
}

const nameOf = (engine: string): string => (engine === WAF_ENGINE ? WAF : engine.replaceAll(/[^\w.-]/g, ""));

/** Makes each call of an agent append its name to `txn.explain_agent`, and read its variables from a map. */
export function stubAgents(isolated: string, verdicts: readonly TestVerdict[]): string {
  return isolated.replaceAll(AGENT_RULE, (_, directive: string, engine: string, condition: string) => {
    const agent = nameOf(engine);
    const stated = verdicts
      .filter(({ service }) => service === agent)
      .flatMap((each) => Object.keys(variablesOf(each)));
    const names = [...new Set(stated)].sort((a, b) => Number(a === "txn.waf") - Number(b === "txn.waf"));
    return [
      `set-var(txn.explain_agent) str(/${agent}),concat(,txn.explain_agent)`,
      ...names.map((name) => `set-var(${name}) str(${agent}/${name}),map(${VERDICT_MAP})`),
    ]
      .map((action) => `${directive} ${action}${condition}`)
      .join("\n");
  });
}

/** The runtime API commands that load the verdicts of the next request. */
export function listVerdictCommands(verdicts: readonly TestVerdict[]): string[] {
  const entries = verdicts.flatMap((each) =>
    Object.entries(variablesOf(each)).map(([name, value]) => `add map ${VERDICT_MAP} ${each.service}/${name} ${value}`),
  );
  return [`clear map ${VERDICT_MAP}`, ...entries];
}

/** The agents that a request was sent to, from its log record. */
export const listAskedAgents = (variable = ""): string[] => variable.split("/").filter(Boolean);
