import { svelte } from '@sveltejs/vite-plugin-svelte';
import { defineConfig, type Plugin } from 'vite';

// Blocks rendering until the script has run, where the browser supports it, so that the first paint has the selected theme.
const wait_for_script: Plugin = {
  name: 'wait-for-script',
  transformIndexHtml: {
    order: 'post',
    handler: (html) => html.replace('<script type="module"', '<script type="module" blocking="render"'),
  },
};

export default defineConfig({
  base: './', // the console works below any path; see src/lib/base_path.ts
  plugins: [svelte(), wait_for_script],
  build: {
    target: 'es2022',
    cssTarget: ['chrome123', 'firefox121', 'safari17.5'],
    modulePreload: { polyfill: false },
    reportCompressedSize: false,
  },
  worker: { format: 'es' },
});
