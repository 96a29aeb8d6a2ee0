/** Renders the discovery card: the discovery source and the state of each address. */

import type { Discovery } from '../snapshot.ts';
import { Sign } from './sign.tsx';

/** A refusal has no sign, because the address of an instance that has stopped refuses too. */
const healthOf = { answers: 'good', refuses: null, silent: 'bad', unasked: null } as const;

export function Addresses({ text, addresses, unlisted }: Discovery) {
  return (
    <section class="card voters" aria-label="Discovery">
      <table aria-label="Addresses">
        <thead>
          <tr>
            <th>Address</th>
            <th>Result</th>
            <th class="wide">Peer or reason</th>
          </tr>
        </thead>
        <tbody>
          {addresses.map(({ address, result, detail }) => (
            <tr key={address}>
              <th scope="row">{address}</th>
              <td class="state">
                {healthOf[result] && <Sign health={healthOf[result]} />} {result}
              </td>
              <td class="wide dim">{detail}</td>
            </tr>
          ))}
        </tbody>
      </table>
      <p class="note">
        {unlisted > 0 && `${unlisted} more are not shown. `}
        {text}
      </p>
    </section>
  );
}
