/**
 * Removes passwords, keys and tokens from URLs and assignments. The text is untrusted, so every
 * pattern must take linear time. This file also runs in a browser.
 */

/**
 * The start of a URL, up to its password. Digits that are followed by a path or a quote are a
 * port instead.
 */
const beforePassword = /:\/\/[^/:["]*:(?!\d{1,5}[/"])/;

/** A query parameter, or a JDBC property, whose value may contain any separator. */
const passwordParameter = anyOf(
  /([?&][\w.-]{0,40}(?:password|pwd)=)(?!["'])[^&\s]+/,
  /(;\w{0,40}(?:password|pwd)=)(?!["'])\S+/,
);

/** A person may have chosen a secret, so its value may contain the same separators. */
const secretParameter = /([?&][\w.-]{0,40}secret=)(?!["'])[^&\s]+/gi;

/** The end of a name that means a credential, both in a URL and elsewhere. */
const credentialName = anyOf(
  /(?:api|access|account|private|secret)[_-]?key/,
  /(?:api|access|auth|refresh)[_-]?token/,
  // A number is probably a fencing token, which the reader of the error needs to see.
  /token(?!=["']?(?:\d{1,20}(?:\.\d{1,9})?n?|null|undefined)(?![.:]?[\w%+/=~-]))/,
);

/** The end of a name that means a credential only in a URL. */
const urlCredentialName =
  /secret|sig(?:nature)?|credential|keyid|assertion|verifier|jwt|hmac|sessionid/;

/** The end of a name that is often harmless, as in `?code=404`, so a short value is kept. */
const ambiguousName = anyOf(
  /(?<!(?:sort|partition|row|primary|cache|lock|idempotency)[_-]?)key/,
  /(?<=[?&#;]|%3F|%26)code/,
  /auth|appid/,
);

/** Follows a name such as `key` or `user[key]`, and is percent-encoded in a nested URL. */
const equals = /(?:\]|%5D)?(?:=|%3D)/;

/** A parameter in a query, a fragment or a path. The URL may be escaped for XML or JSON. */
const keyParameter = sequence(
  /(?:[?&#;]|\\u0026|%3F|%26)[\w.%[-]{0,40}/,
  anyOf(
    sequence(anyOf(credentialName, urlCredentialName), equals),
    sequence(ambiguousName, equals, /(?=[^\s&#;"'<>]{8})/),
  ),
  // A key is generated, so unlike a password it has no quotes, and does not end with punctuation.
  /([^\s&#;"'<>]+)(?<![.,:)\]\\])/,
);

/** A key in place of a URL's user name, with no password or a dummy one. A short name is kept. */
const keyAsUser = sequence(
  // With these protocols, the name is always that of an account.
  /:\/\/(?<!(?:ssh|ftp|postgres|postgresql|mysql|mariadb|mongodb|srv):\/\/)/,
  /[\w.%+=~-]{8,}(?=(?::|:x|:x-oauth-basic)?@)/,
);

/** Slack's and Discord's webhooks, and Telegram's bots, have their key in the path. */
const keyInPath = sequence(
  /(hooks\.slack\.com\/services\/\w+\/\w+\/|\/api\/webhooks\/\d+\/|\/bot\d+:)/,
  /[\w.%-]{8,}/,
);

/**
 * The value of an environment variable, a flag or a connection string property. It may contain any
 * separator, and also spaces if it is quoted. A truncated value has no closing quote.
 */
const assignedValue = /(?!…)(\\?(?<quote>["']).*?(?:(?<!\\)\k<quote>|$)\S*|\S+)/;
const passwordAssignment = sequence(/password=|pwd=/, assignedValue);
const keyAssignment = sequence(anyOf(/secret/, credentialName), /=(?!&)/, assignedValue);

/** Call this before truncating, because a truncated URL no longer shows where its password ends. */
export function redact(text: string): string {
  // Assignments follow URLs, because they could remove the `@` that ends a URL's password. Keys
  // follow passwords, because a key's value could swallow the start or the end of a password.
  return text
    .replace(passwordParameter, '$1$2…')
    .replace(keyAsUser, '://…')
    .replace(/:\/\/\S+/g, redactPassword)
    .replace(passwordAssignment, hideValue)
    .replace(secretParameter, '$1…')
    .replace(keyParameter, hideValue)
    .replace(keyInPath, '$1…')
    .replace(keyAssignment, hideValue);
}

function redactPassword(url: string): string {
  // Use the last `@`, because passwords often contain an unescaped `@` or `/`.
  const end = url.lastIndexOf('@');
  const start = beforePassword.exec(url.slice(0, end + 1));
  return start ? `${url.slice(0, start.index + start[0].length)}…${url.slice(end)}` : url;
}

function hideValue(assignment: string, value: string): string {
  return `${assignment.slice(0, -value.length)}…`;
}

function sequence(...patterns: readonly RegExp[]): RegExp {
  return new RegExp(patterns.map(({ source }) => `(?:${source})`).join(''), 'gim');
}

function anyOf(...patterns: readonly RegExp[]): RegExp {
  return new RegExp(patterns.map(({ source }) => source).join('|'), 'gim');
}
