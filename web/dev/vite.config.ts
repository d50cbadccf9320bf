// npm run dev: serves the console with hot reloading, backed by the mock node (pretend.mjs).
import { defineConfig, mergeConfig, type Plugin } from 'vite';
import pages from '../vite.config.js';
import { answer, Pretend } from './pretend.mjs';

const pretended: Plugin = {
  name: 'pretended-weir',
  configureServer(server) {
    const pretend = new Pretend();
    server.middlewares.use((request, response, next) => void (answer(pretend, request, response) || next()));
  },
};

export default mergeConfig(pages, defineConfig({ plugins: [pretended], server: { host: '127.0.0.1', port: 5173 } }));
