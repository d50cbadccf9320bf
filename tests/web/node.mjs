// A real node. It requires authentication only if it is started with the flag --host.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Fixture, eventually, free_port, program } from './fixture.mjs';

export class RealNode {
  home = mkdtempSync(join(tmpdir(), 'weir-node-'));
  data = join(this.home, 'data');
  #arguments;
  #process;

  // `overrides` are options of the node, and `flags` more arguments of `weir serve`. Returns the fixture for the node's pages.
  async start({ overrides = {}, flags = [] } = {}) {
    this.port = Number(await free_port());
    this.url = `http://127.0.0.1:${this.port + 2}`;
    this.bootstrap = `127.0.0.1:${this.port}`;
    const listeners = {
      'weir.http.listener': this.url,
      'weir.postgres.listener': `127.0.0.1:${this.port + 3}`,
    };
    const options = Object.entries({ ...listeners, ...overrides }).flatMap(([name, value]) => ['--override', `${name}=${value}`]);
    this.#arguments = ['serve', '--data-dir', this.data, '--port', String(this.port), ...options, ...flags];
    await this.restart();
    return Fixture.open({ url: this.url });
  }

  // Starts the node with the same options and data, and waits until it accepts SQL.
  async restart() {
    await this.kill();
    const started = spawn(program, this.#arguments, { env: { HOME: this.home }, stdio: ['ignore', 'ignore', 'pipe'] });
    this.#process = started;
    this.log = '';
    started.stderr.on('data', (text) => (this.log += text));
    const probe = this.url + (this.#arguments.includes('--host') ? '/readyz' : '/views');
    await eventually(async () => started.exitCode != null || (await fetch(probe)).ok, 'the node is ready');
    assert.equal(started.exitCode, null, this.log);
  }

  get pid() {
    return this.#process.pid;
  }

  async kill(signal = 'SIGKILL') {
    const running = this.#process;
    this.#process = undefined;
    if (running?.kill(signal)) await once(running, 'exit');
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
    return this.#run(
      program,
      [...words, ...(words[0] === 'sql' ? ['--data-dir', this.data] : ['--bootstrap-server', this.bootstrap])],
      input,
    );
  }

  // Runs a command line that a page shows, and returns its output.
  shell(line) {
    return this.#run('/bin/sh', ['-c', `weir() { "$PROGRAM" "$@"; }; ${line}`], '');
  }

  #run(file, words, input) {
    return new Promise((done, fail) => {
      const env = { HOME: this.home, PATH: process.env.PATH, PROGRAM: program };
      const child = execFile(file, words, { env, maxBuffer: 1 << 28 }, (error, output) => (error ? fail(error) : done(output)));
      child.stdin.on('error', () => {}).end(input); // a command may exit without reading
    });
  }
}
