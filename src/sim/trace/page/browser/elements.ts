/** Finds and makes the elements of the page. */

/** to-html.ts writes the elements that have an id. */
export function byId<Found extends HTMLElement>(id: string): Found {
  const found = document.querySelector<Found>(`#${id}`);
  if (found === null) throw new Error(`The page has no element ${id}`);
  return found;
}

export function element<Name extends keyof HTMLElementTagNameMap>(
  name: Name,
  text?: string,
  className?: string,
): HTMLElementTagNameMap[Name] {
  const made = document.createElement(name);
  if (text !== undefined) made.textContent = text;
  if (className !== undefined) made.className = className;
  return made;
}
