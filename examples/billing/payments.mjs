import { sql } from 'kysely';
import { v4 as uuid } from 'uuid';
import { db } from './db.mjs';
import { peer } from './peer.mjs';

/** Moves money between two accounts. Returns the payment's ID, or `null` if funds are short. */
export async function pay({ payer, payee, amount, memo }) {
  const payment = { id: uuid(), payer, payee, amount, memo };
  async function transfer({ token }) {
    await raiseFence(payer, token);
    if ((await balanceOf(payer)) < amount) return null;
    await commit(payment, token);
    return payment.id;
  }
  return peer.withLock([payer, payee], transfer, { timeout: 5_000 });
}

/** From here on, the database rejects the payments of earlier lock holders. */
function raiseFence(account, token) {
  const raise = db.updateTable('accounts').set({ fence: token });
  return raise.where('id', '=', account).where('fence', '<', token).execute();
}

async function balanceOf(account) {
  const query = db.selectFrom('balances').select('balance').where('id', '=', account);
  return Number((await query.executeTakeFirstOrThrow()).balance);
}

async function commit({ id, payer, payee, amount, memo }, token) {
  const { rows } = await sql`
    insert into payments select ${id}, id, ${payee}, ${amount}, ${memo} from accounts
    where id = ${payer} and fence = ${token} for update returning id`.execute(db);
  // The fence has rejected the insert, so this payment is safe to retry.
  if (rows.length === 0) throw Object.assign(new Error('The lock was lost'), { statusCode: 503 });
}
