/** Masks the parts of kubectl's output that necessarily differ between two API servers. */

const rules: readonly (readonly [RegExp, string])[] = [
  // The real server's repair loop can run between allocating a cluster IP and storing the Service, and emit this Event.
  [/^.*\bClusterIPNotAllocated\b.*\n/gm, ""],
  [/^Events:\n +Type +Reason .*\n +---- +------ .*\n(?! +\S)/gm, "Events:  <none>\n"],
  [/[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}/g, "<uid>"],
  [/\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?Z/g, "<time>"],
  [/\b(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun), \d\d \w{3} \d{4} \d\d:\d\d:\d\d [+-]\d{4}/g, "<time>"],
  [/(resourceVersion"?: ?)"\d+"/g, '$1"<rv>"'],
  [/(Resource Version: +)\d+/g, "$1<rv>"],
  [/\b10\.(?:96|255)\.\d+\.\d+\b/g, "<cluster-ip>"],
  [/\b3[0-2]\d{3}\b/g, "<node-port>"],
  [/\b\d+(?:ms|s|m|h|d)(?:\d+s)?\b(?= ago|\s|$)/gm, "<age>"],
  [/https?:\/\/[\d.]+:\d+/g, "<server>"],
  [/\/tmp\/(?:LIVE|MERGED)-\d+/g, "<file>"],
  [/(gen-)[a-z0-9]{5}\b/g, "$1<random>"],
  [/\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\.\d+ [+-]\d{4}/g, "<time>"],
  [/^Context ".*" (modified|created)/gm, 'Context "<context>" $1'],
  [/\beyJ[\w-]+\.[\w-]+\.[\w-]+/g, "<token>"],
  [/\/tmp\/kubectl-edit-\d+\.yaml/g, "<file>"],
  // The patched object's key order differs between Go and JavaScript.
  [/Invalid value: "\{.*\}": /g, "Invalid value: <object>: "],
  [/^[IWE]\d{4} [\d:.]+ +\d+ /gm, "<log> "],
];

/**
 * Sorts a CRD's managedFields. Servers order them by timestamp, and may write a new CRD's status in the same second as
 * its spec or in the next.
 */
function sortManagersOfDefinition(text: string): string {
  if (!/^kind: CustomResourceDefinition$/m.test(text)) return text;
  return text.replace(/(?<=^ {2}managedFields:\n)(?: {2}[- ] .*\n)+/m, (entries) =>
    entries
      .split(/^(?= {2}- )/m)
      .toSorted()
      .join(""),
  );
}

/** Masks UIDs, versions, times, ages and addresses, and collapses column padding, whose width depends on them. */
export function mask(text: string): string {
  let masked = sortManagersOfDefinition(text);
  for (const [pattern, replacement] of rules) masked = masked.replaceAll(pattern, replacement);
  return masked.replaceAll(/[ \t]+$/gm, "").replaceAll(/(\S) {2,}/g, "$1  ");
}
