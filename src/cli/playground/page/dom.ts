export function element(id: string): HTMLElement {
  return document.getElementById(id)!;
}

/** With `onClick` the result is a button, so that the keyboard reaches it. Text is never parsed as HTML. */
export function createRow(text: string, className = "", onClick?: () => void): HTMLElement {
  const row = Object.assign(document.createElement(onClick === undefined ? "div" : "button"), {
    textContent: text,
    className,
  });
  if (onClick !== undefined) row.addEventListener("click", onClick);
  return row;
}

/** Shortens a bundled library file's path to the part below the libraries directory. */
export const shortName = (file: string): string => file.replace(/^.*\/charts\/haptic\/charts\/libraries\//, "");
