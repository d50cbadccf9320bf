// A real node without authentication, for the tests of one suite.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Fixture, free_port } from './fixture.mjs';

const program = process.env.WEIR_WEB_PROGRAM;
// The options of a suite that needs a real node.
export const kNeedsNode = { skip: program ? false : 'weir is not built' };

export class RealNode {
  home = mkdtempSync(join(tmpdir(), 'weir-node-'));
  #process;

  // Returns the fixture for the node's pages.
  async start() {
    const port = Number(await free_port());
    const listeners = [`weir.http.listener=127.0.0.1:${port + 2}`, `weir.postgres.listener=127.0.0.1:${port + 3}`];
    const options = [
      '--data-dir',
      join(this.home, 'data'),
      '--port',
      String(port),
      ...listeners.flatMap((one) => ['--override', one]),
    ];
    this.#process = spawn(program, ['serve', ...options], { env: { HOME: this.home }, stdio: 'ignore' });
    this.url = `http://127.0.0.1:${port + 2}`;
    const fixture = await Fixture.open({ url: this.url });
    for (let left = 600; left > 0 && !(await fixture.ask('/views').catch(() => null)); --left)
      await new Promise((done) => setTimeout(done, 100));
    return fixture;
  }

  // Returns the rows of the last statement.
  async sql(body) {
    const response = await fetch(`${this.url}/sql`, { method: 'POST', headers: { 'content-type': 'application/sql' }, body });
    const { results, error } = await response.json();
    assert.ok(response.ok, error);
    return results.at(-1).rows;
  }

  async stop() {
    const ended = new Promise((done) => this.#process.on('exit', done));
    if (this.#process.kill()) await ended;
    rmSync(this.home, { recursive: true, force: true });
  }
}
