// A loader finds this file only if it has followed the link in node_modules.
export { name } from '../plugin-name.mjs';
