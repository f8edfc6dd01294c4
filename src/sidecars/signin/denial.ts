/** Explains why HAProxy has rejected a signed-in user. Only the log names what the route requires. */
import { formatPage, type Reply } from "./reply.ts";
import type { ClientRequest, Settings } from "./request.ts";

function describeProblem(details: URLSearchParams, { groupsClaim }: Settings): string {
  const wanted = details.get("wanted");
  const isAbsent = details.get("absent") === "true";
  switch (details.get("reason") ?? "") {
    case "group_denied":
      return isAbsent
        ? `the claim ${groupsClaim} is absent or empty, and needs one of: ${wanted}; check groups-claim and scopes`
        : `the claim ${groupsClaim} has none of: ${wanted}`;
    case "email_denied":
      return isAbsent
        ? "the claim email is absent, or email_verified is not true"
        : "the claim email is not among the allowed addresses and domains";
    default:
      return `the claim ${details.get("claim")} ${isAbsent ? "is absent, and needs one of" : "has none of"}: ${wanted}`;
  }
}

export function explainDenial({ origin, details }: ClientRequest, settings: Settings): Reply {
  const text = `You are signed in as ${details.get("account")}. This account has no access to this page.`;
  return {
    status: 403,
    reason: details.get("reason") ?? "",
    page: formatPage("Access denied", text, `${origin}/.haptic/sign-out`, "Sign out"),
    problem: `user ${details.get("subject")}: ${describeProblem(details, settings)}`,
  };
}
