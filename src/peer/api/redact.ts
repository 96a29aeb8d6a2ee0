/** Removes passwords from URLs and assignments. This file also runs in a browser. */

/**
 * The start of a URL, up to its password. Digits that are followed by a path or a quote are a
 * port instead.
 */
const beforePassword = /:\/\/[^/:["]*:(?!\d{1,5}[/"])/;

/** A query parameter, or a JDBC property, whose value may contain any separator. */
const urlParameter =
  /([?&][\w.-]{0,40}(?:password|pwd)=)(?!["'])[^&\s]+|(;\w{0,40}(?:password|pwd)=)(?!["'])\S+/gi;

/**
 * An environment variable, a flag or a connection string property. Its value may contain any
 * separator, and also spaces if it is quoted. A truncated value has no closing quote.
 */
const otherAssignment = /(password=|pwd=)(?!…)(?:\\?(["']).*?(?:(?<!\\)\2|$)\S*|\S+)/gim;

/** Call this before truncating, because a truncated URL no longer shows where its password ends. */
export function redact(text: string): string {
  // Assignments come last, because they could remove the `@` that ends a URL's password.
  const inUrls = text.replace(urlParameter, '$1$2…').replace(/:\/\/\S+/g, redactUserInfo);
  return inUrls.replace(otherAssignment, '$1…');
}

function redactUserInfo(url: string): string {
  // Use the last `@`, because passwords often contain an unescaped `@` or `/`.
  const end = url.lastIndexOf('@');
  const start = beforePassword.exec(url.slice(0, end + 1));
  return start ? `${url.slice(0, start.index + start[0].length)}…${url.slice(end)}` : url;
}
