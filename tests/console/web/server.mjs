// Reserves ports, and starts and stops the background processes of the tests.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { eventually } from './waiting.mjs';

const kLogTail = 3000; // characters
const kReservePorts = fileURLToPath(new URL('../../support/reserve-ports', import.meta.url));

// Returns the first of `count` consecutive ports, which stay reserved until this process exits.
export const reserve_ports = (count) => Number(execFileSync('python3', ['-BS', kReservePorts, count, process.pid]));

const started = [];
process.on('exit', () => {
  for (const server of started) {
    server.process.kill('SIGKILL');
    if (process.exitCode && server.log) console.error(server.log_tail);
  }
});

// A process whose standard error is its log. If a test fails, the logs are printed at the end.
export class Server {
  log = '';

  constructor(file, words, options) {
    this.process = spawn(file, words, { stdio: ['ignore', 'ignore', 'pipe'], ...options });
    this.process.stderr.on('data', (text) => (this.log += text));
    started.push(this);
  }

  get has_exited() {
    return this.process.exitCode != null || this.process.signalCode != null;
  }

  get log_tail() {
    return `--- the end of the log of ${this.process.spawnargs.join(' ')} ---\n${this.log.slice(-kLogTail)}`;
  }

  async wait_until_ready(is_ready) {
    await eventually(() => this.has_exited || is_ready(), `${this.process.spawnfile} is ready`);
    assert.ok(!this.has_exited, `the server exited during startup\n${this.log_tail}`);
  }

  async kill() {
    this.process.kill('SIGKILL');
    await eventually(() => this.has_exited, `${this.process.spawnfile} has exited`);
  }
}
