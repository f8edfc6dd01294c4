/** Finds the ACLs that a template declares, in its text or in its string literals. */

export interface AclDeclaration {
  readonly name: string;
  /** The template computes the rest of the name. */
  readonly isPrefix: boolean;
  readonly offset: number;
}

const ACL = /acl(?<=(?:^|["`}]|\\n)[ \t]*acl)[ \t]+(\w[\w.:-]*)([ \t]?)/gm;

export const findAcls = (text: string): AclDeclaration[] =>
  [...text.matchAll(ACL)].map(({ 1: name = "", 2: space, index }) => ({ name, isPrefix: !space, offset: index }));

export const findAclNames = (text: string): string[] =>
  findAcls(text).flatMap(({ name, isPrefix }) => (isPrefix ? [] : name));
