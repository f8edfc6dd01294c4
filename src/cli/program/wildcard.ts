/** The names that match a flag's pattern, in which `*` stands for any text. */
export function matchWildcard(pattern: string, names: readonly string[]): string[] {
  const expression = new RegExp(`^${pattern.replaceAll(/[^\w*]/g, "\\$&").replaceAll("*", ".*")}$`);
  return names.filter((name) => expression.test(name));
}
