/** Reads the parts of a listed address. */

/** The IP address in an address, without brackets. */
export function ipOf(address: string): string {
  return address.replace(/^\[|\]?:\d+$/g, '');
}
