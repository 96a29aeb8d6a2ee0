/** Next.js builds no application without a route. */
export const GET = () => new Response('up');
