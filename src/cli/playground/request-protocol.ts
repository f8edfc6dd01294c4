/** The messages of the playground's Request panel. The page imports this file, so it has no imports. */

/** The form's fields, as the user typed them. */
export type RequestForm = Readonly<Record<"method" | "url" | "headers" | "client" | "now" | "verdicts", string>>;

export interface RequestResult {
  readonly summary: string;
  readonly trace: string;
  /** An assertion in YAML that expects this result. Absent if the request was not sent or not judged. */
  readonly assertion?: string;
}
