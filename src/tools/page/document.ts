/** Builds the dashboard as one self-contained HTML document, which contains no mesh data. */

import { createHash } from 'node:crypto';

/** Injected by scripts/bundle.js from the `browser` directory. Defined only in the package. */
declare const PAGE_SCRIPT: string;
declare const PAGE_STYLE: string;

const icon = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 24 24" fill="#6272e8">
<path d="M12 5 4 19h16z" fill="none" stroke="#6272e8" stroke-width="2"/>
<circle cx="12" cy="5" r="4"/><circle cx="4" cy="19" r="4"/><circle cx="20" cy="19" r="4"/></svg>`;

export function buildDocument(): { readonly html: string; readonly policy: string } {
  const script = PAGE_SCRIPT;
  const style = PAGE_STYLE;
  const html = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>lockmesh</title>
<link rel="icon" href="data:image/svg+xml,${encodeURIComponent(icon)}">
<style>${style}</style>
<script type="module">${script}</script>
<body><noscript>This page requires JavaScript. In a terminal, run: npx lockmesh watch</noscript>`;
  const policy = [
    "default-src 'none'",
    `script-src ${hashOf(script)}`,
    `style-src ${hashOf(style)}`,
    "connect-src 'self'",
    'img-src data:',
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
  ].join('; ');
  return { html, policy };
}

function hashOf(text: string): string {
  return `'sha256-${createHash('sha256').update(text).digest('base64')}'`;
}
