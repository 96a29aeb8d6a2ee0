/** Next.js calls this at its start. */
export async function register() {
  if (process.env.NEXT_RUNTIME === 'nodejs') await import('./main.mjs');
}
