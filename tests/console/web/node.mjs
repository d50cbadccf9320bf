// A real node. It requires authentication only if it is started with the flag --host.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Fixture } from './fixture.mjs';
import { reserve_ports, Server } from './server.mjs';
import { kHangLimit } from './waiting.mjs';

export const program = process.env.WEIR_WEB_PROGRAM;
// Omits the user's profiles and options. A node reads every WEIR_* variable as an option.
export const kEnvironment = Object.fromEntries(
  Object.entries(process.env).filter(([name]) => !/^(WEIR_(?!SHARDS)|XDG_)/.test(name)),
);

export class RealNode {
  home = mkdtempSync(join(tmpdir(), 'weir-node-'));
  data = join(this.home, 'data');
  env = { ...kEnvironment, HOME: this.home };
  port = reserve_ports(4); // Kafka, the controller, HTTP and SQL
  url = `http://127.0.0.1:${this.port + 2}`;
  bootstrap = `127.0.0.1:${this.port}`;
  #arguments = [];
  #server;

  // `overrides` are options of the node; null keeps the default. `flags` are more arguments of `weir serve`, or of `weir sql run`
  // if `sql_file` is given.
  async launch({ overrides = {}, flags = [], sql_file } = {}) {
    const command = sql_file
      ? ['sql', 'run', sql_file, '--http', `127.0.0.1:${this.port + 2}`]
      : ['serve', '--data-dir', this.data, '--port', this.port];
    const of_broker = { 'weir.http.listener': this.url, 'log.retention.ms': -1, 'group.initial.rebalance.delay.ms': 0 };
    const of_sql = { 'weir.postgres.listener': `127.0.0.1:${this.port + 3}`, 'weir.smtp.url': 'inbox' };
    const options = { ...(sql_file ? {} : of_broker), ...of_sql, ...overrides };
    const words = Object.entries(options).flatMap(([name, value]) => (value == null ? [] : ['--override', `${name}=${value}`]));
    this.#arguments = [...command, ...words, ...flags];
    await this.restart();
  }

  // Like launch(), and returns the fixture for the node's pages.
  async start(options) {
    await this.launch(options);
    return Fixture.open({ url: this.url });
  }

  // Starts the node with the same options and data, and waits until it is ready.
  async restart() {
    await this.kill();
    this.#server = new Server(program, this.#arguments, { cwd: this.home, env: this.env });
    const responds = async (path) => (await fetch(this.url + path)).ok;
    await this.#server.wait_until_ready(async () =>
      this.#is_secure ? / is ready in .*\n/.test(this.log) : (await responds('/readyz')) && responds('/views'),
    );
  }

  get #is_secure() {
    return this.#arguments.includes('--host');
  }

  get pid() {
    return this.#server.process.pid;
  }

  get log() {
    return this.#server.log;
  }

  async kill() {
    await this.#server?.kill();
  }

  async stop() {
    await this.kill();
    rmSync(this.home, { recursive: true, force: true, maxRetries: 10 });
  }

  async #post(path, type, body) {
    const response = await fetch(this.url + path, { method: 'POST', headers: { 'content-type': type }, body });
    const result = await response.json();
    assert.ok(response.ok, result.error);
    return result;
  }

  // Returns the rows of the last statement.
  async sql(body) {
    return (await this.#post('/sql', 'application/sql', body)).results.at(-1).rows;
  }

  // Produces one JSON record per value. The topic is created if it does not exist.
  produce(topic, values) {
    return this.#post(`/topics/${topic}`, 'application/x-ndjson', values.map((value) => JSON.stringify(value)).join('\n'));
  }

  // Runs a client command, such as ['topic', 'create', 'a'], and returns its output.
  weir(words, input = '') {
    const as_owner = this.#is_secure || words[0] === 'sql';
    return this.#run(program, [...words, ...(as_owner ? ['--data-dir', this.data] : ['-b', this.bootstrap])], input);
  }

  // Runs a command line that a page shows, and returns its output.
  shell(line) {
    return this.#run('/bin/sh', ['-c', `weir() { "$PROGRAM" "$@"; }; ${line}`], '');
  }

  #run(file, words, input) {
    return new Promise((done, fail) => {
      const options = { env: { ...this.env, PROGRAM: program }, maxBuffer: 1 << 28, timeout: kHangLimit };
      const child = execFile(file, words, options, (error, output) => (error ? fail(error) : done(output)));
      child.stdin.on('error', () => {}).end(input); // a command may exit without reading
    });
  }
}
