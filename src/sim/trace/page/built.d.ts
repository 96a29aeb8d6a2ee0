/**
 * scripts/bundle.js writes built.js from the folder `browser`, and Git ignores it. If it is
 * missing, run `npm run compile`. It is a module, so that the sources draw a page under any
 * runner or bundler.
 */

export const script: string;
export const style: string;
