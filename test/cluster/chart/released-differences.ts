/**
 * How today's chart renders the values of the last release differently. Each pattern matches facts in the form that a
 * failure of released-values.test.ts prints. Empty the lists when RELEASE moves.
 */
export const RELEASE = "812e85f8";

/** New objects, fields and permissions. These patterns do not excuse a fact that is changed or removed. */
export const ADDITIONS = [
  /\.argocd\.argoproj\.io\/sync-options = "ServerSideApply=true"/,
  /\.watchedResources\.routePolicies\.failClosedOnNew\[\]/,
  /\[sign-in\]\.(args\[\] = "--sentinel=|env\[HAPTIC_STORE_PASSWORD\])/,
  // With extra volumes, `helm template` had no preflight Job.
  /^(Job|ServiceAccount)\/haptic-preflight /,
  /\.rules\[HAProxyLogLinesLost\]\./,
  /\.extraContext\.settingsPath = /,
];

/** Different text with the same effect. */
export const EQUIVALENTS = [];

/** `note` quotes the release notes. */
export const CHANGES = [
  {
    note: "started while DNS failed",
    facts: [/rate-limit-store\S+\.command\[\] = "# Starts Valkey/],
  },
  { note: "Pods no longer have that label", facts: [/\.spec\.template\.metadata\.labels\.helm\.sh\/chart /] },
  {
    note: "A short pause of the container runtime no longer loses access log lines",
    facts: [
      /\[haproxy\]\.args\[\] = "trap 'exit 0' TERM USR1; case .*; esac; (perl -e 'fcntl\(STDOUT, 1031, 1048576\)' 2>\/dev\/null; )?config=\$\(haptic agent prepare\) && exec \S*haproxy -C \/etc\/haproxy -W -db -S \S+ -f \S+$/,
    ],
  },
];
