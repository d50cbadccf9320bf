// The demo shop, which tests share if they need a node with live data and firings.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';

// Runs `weir demo run`. Returns the node's URL, and the function that stops it.
export const start_shop = async (program, port) => {
  const words = ['demo', 'run', '--no-kill', '--seconds', '1h', '--port', port];
  const demo = spawn(program, words, { env: { PATH: process.env.PATH }, stdio: ['ignore', 'pipe', 'inherit'] });
  const stop = async () => demo.kill('SIGINT') && (await once(demo, 'exit'));
  const output = [];
  for await (const line of createInterface({ input: demo.stdout })) {
    output.push(line);
    const url = /http:\/\/[^/\s]+/.exec(line)?.[0];
    if (!url) continue;
    setImmediate(() => demo.stdout.resume());
    return { url, stop };
  }
  assert.fail(`the demo did not start:\n${output.join('\n')}`);
};
