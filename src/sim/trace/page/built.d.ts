/**
 * Declares the trace viewer's bundled script and stylesheet. scripts/bundle.js generates built.js
 * from the `browser` directory, and Git ignores it. If it is missing, run `npm run compile`. It is
 * a module so that `traceToHtml` works from source under any test runner or bundler.
 */

export const script: string;
export const style: string;
