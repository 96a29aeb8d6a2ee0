/**
 * Declares the trace viewer's bundled script and stylesheet. scripts/bundle.js generates built.js
 * from the `browser` directory. Git ignores built.js, so run `npm run compile` if the file is
 * missing. The bundle is a module so that `traceToHtml` works from source under any test runner or
 * bundler.
 */

export const script: string;
export const style: string;
