/** The light or dark theme. A choice lasts across the views of one tab. */
const root = document.documentElement;
const chosen = sessionStorage.getItem("theme");
if (chosen !== null) root.dataset["theme"] = chosen;

export function toggleTheme() {
  const preferred = matchMedia("(prefers-color-scheme: dark)").matches ? "dark" : "light";
  const theme = (root.dataset["theme"] ?? preferred) === "dark" ? "light" : "dark";
  root.dataset["theme"] = theme;
  sessionStorage.setItem("theme", theme);
}
