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

// npm run dev: requests other than for pages and sources go to the node at $WEIR_URL.
const node = {
  target: process.env.WEIR_URL ?? 'http://localhost:8080',
  bypass: ({ headers }: { headers: { accept?: string } }) => (headers.accept?.includes('text/html') ? '/index.html' : undefined),
};

export default defineConfig({
  base: './', // the console works below any path; see src/lib/base_path.ts
  plugins: [svelte(), wait_for_script],
  build: {
    target: 'es2022',
    cssTarget: ['chrome123', 'firefox121', 'safari17.5'],
    modulePreload: { polyfill: false },
    reportCompressedSize: false,
    rolldownOptions: { checks: { bundlerTimings: false } }, // a busy machine would cause a warning
  },
  server: { host: '127.0.0.1', port: 5173, proxy: { '^/(api|registry|sql|topics|views|rebalances)': node } },
  worker: { format: 'es' },
});
