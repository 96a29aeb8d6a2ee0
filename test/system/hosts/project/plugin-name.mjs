export const name = 'the plugin';
