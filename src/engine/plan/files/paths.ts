/** The part of a path after its last slash. Unlike `basename` of node:path, it is empty for `directory/`. */
export const baseName = (path: string): string => path.slice(path.lastIndexOf("/") + 1);
