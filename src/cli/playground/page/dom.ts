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

/** A library's file is shown from its library's folder on. */
export const shortName = (file: string): string => file.replace(/^.*\/charts\/haptic\/charts\/libraries\//, "");
