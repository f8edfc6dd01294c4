export * from "./control-plane.ts";
export * from "./programs.ts";
