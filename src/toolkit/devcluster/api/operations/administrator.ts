/** The identity of every client of the embedded API. */
export const administrator = {
  username: "kubernetes-admin",
  groups: ["system:masters", "system:authenticated"],
} as const;
