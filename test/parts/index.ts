export * from "./control-plane.ts";
export * from "./programs.ts";
export { providePrograms as buildKubernetes } from "./programs.ts";
