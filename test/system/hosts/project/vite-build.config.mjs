export default { build: { ssr: 'main.mjs' }, ssr: { noExternal: true } };
