/** The table of template timings. */
import type { Profile } from "../../engine/templating/index.ts";

const MAX_ROWS = 20;

export function formatProfile(profile: Profile): string {
  const rows = profile.rows();
  const lines = rows
    .slice(0, MAX_ROWS)
    .map(({ template, count, totalMs, selfMs, maxMs }) =>
      [
        String(count).padStart(8),
        ...[totalMs, selfMs, maxMs].map((ms) => ms.toFixed(3).padStart(11)),
        ` ${template}`,
      ].join(" "),
    );
  const head = `${"count".padStart(8)} ${["total ms", "self ms", "max ms"].map((title) => title.padStart(11)).join(" ")}  template`;
  const more = rows.length > MAX_ROWS ? [`and ${rows.length - MAX_ROWS} more`] : [];
  return [head, ...lines, ...more, ""].join("\n");
}
