// npm run dev: serves the console with hot reloading, backed by the mock node (mock_node.mjs).
import { defineConfig, mergeConfig, type Plugin } from 'vite';
import pages from '../vite.config.js';
import { handle_request, MockNode } from './mock_node.mjs';

const mocked: Plugin = {
  name: 'mock-weir',
  configureServer(server) {
    const mock = new MockNode();
    server.middlewares.use((request, response, next) => void (handle_request(mock, request, response) || next()));
  },
};

export default mergeConfig(pages, defineConfig({ plugins: [mocked], server: { host: '127.0.0.1', port: 5173 } }));
