/** Folds the notes about the input, so that a large repository gets one line for each kind. */

const MAX_NAMED = 10;

/** Each finds the subject of a note, and gives the words for all such subjects. */
const KINDS: readonly (readonly [RegExp, string])[] = [
  [/^left out: (.+): kustomizations are not evaluated$/, "left out: kustomizations, which are not evaluated"],
  [/^left out: (.+): the object has generateName but no name$/, "left out: objects with generateName but no name"],
  [/^left out: (\S+) of \S+: not watched by the configuration /, "left out: kinds that are not watched"],
  [/^left out: .+:\d+: (.+) of \S+ is defined again in /, "left out: all but the last definition of"],
  [/^assuming unknown content in the encrypted Secret (.+)/, "assuming unknown content in the encrypted Secrets"],
  [
    /^assuming valid content in the Secret (\S+), which the Certificate /,
    "assuming valid content in the Certificates' Secrets",
  ],
  [
    /^left out, and unchanged: (.+): (?:helm|kubectl|kustomize) \w+: \S+ cannot be reached /,
    "left out, and unchanged: parts whose server cannot be reached",
  ],
  [/^(.+): unknown field, ignored$/, "ignored: unknown fields"],
];
/** Each version has a note of its own. */
const SKIPPED = /^(left out: (?:Subdirectories|Helm charts|Files without Kubernetes objects) were skipped[^:]*): (.+)$/;

function classify(note: string): { readonly kind: string; readonly subject: string; readonly note: string } {
  const [, skipped, paths] = SKIPPED.exec(note) ?? [];
  const [pattern, kind = skipped ?? note] = KINDS.find(([each]) => each.test(note)) ?? [];
  return { kind, subject: pattern?.exec(note)![1] ?? paths ?? "", note };
}

export function foldNotes(notes: ReadonlySet<string>): string[] {
  return [...Map.groupBy([...notes].map(classify), ({ kind }) => kind)].map(([kind, same]) => {
    if (same.length === 1) return same[0]!.note;
    const subjects = [...new Set(same.map(({ subject }) => subject))];
    const rest = subjects.length > MAX_NAMED ? ` and ${subjects.length - MAX_NAMED} more` : "";
    return `${kind}: ${subjects.slice(0, MAX_NAMED).join(", ")}${rest}`;
  });
}
