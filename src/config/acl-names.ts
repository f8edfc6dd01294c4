/** Finds the ACLs that a template declares, in its text or in its string literals. */

const ACL = /(?<=(?:^|["`}]|\\n)[ \t]*acl[ \t]+)\w[\w.:-]*(?=[ \t])/gm;

export const findAclNames = (text: string): string[] => text.match(ACL) ?? [];
