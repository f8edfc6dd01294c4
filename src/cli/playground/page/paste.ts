/** Moves a pasted test into `spec.validationTests`, wherever the cursor is. */
import { EditorState } from "@codemirror/state";
import { placeTest } from "../test-placement.ts";

export const placePastedTests = EditorState.transactionFilter.of((transaction) => {
  if (!transaction.isUserEvent("input.paste")) return transaction;
  const { doc, selection } = transaction.startState;
  const { from, to } = selection.main;
  const pasted = transaction.newDoc.sliceString(from, transaction.newDoc.length - (doc.length - to));
  const changes = placeTest(doc.sliceString(0, from) + doc.sliceString(to), from, pasted);
  if (changes === undefined) return transaction;
  // The cursor ends up on the test's first line.
  const anchor = changes.at(-1)!.from - (changes[0]!.to - changes[0]!.from) + 1;
  return [
    { changes: { from, to }, userEvent: "input.paste" },
    { changes, sequential: true, selection: { anchor }, scrollIntoView: true },
  ];
});
