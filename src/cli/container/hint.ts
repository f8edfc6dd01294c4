import { quoteShell } from "../../common/shell.ts";

/** Suggests this process's command line for `haptic container`, without the host's `--haproxy`. */
export function containerHint(): string {
  const args = process.argv
    .slice(2)
    .filter((word, index, all) => !/^--haproxy(=|$)/.test(word) && all[index - 1] !== "--haproxy");
  const program = process.env["npm_command"] === undefined ? "haptic" : "npx --no -- haptic";
  return `run it with Docker or Podman: ${program} container ${args.map(quoteShell).join(" ")}`;
}
