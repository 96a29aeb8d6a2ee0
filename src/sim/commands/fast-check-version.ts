/** The check of the user's fast-check. package.json allows every version, to block no install. */

/** @param version `__version` of fast-check, which its first versions lack */
export function requireFastCheck(version: string | undefined): void {
  if (Number.parseInt(version ?? '', 10) >= 3) return;
  throw new Error(
    `Cannot use lockmesh/sim/fast-check: it requires fast-check 3 or newer, but you have ` +
      `${version ?? 'an older version'}. Update fast-check`,
  );
}
