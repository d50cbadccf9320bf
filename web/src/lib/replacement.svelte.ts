// Replaces a stored alert or dashboard without overwriting a change that the user has not seen; see docs/http.md, "Concurrent edits".
import { error_of, get_json, run_sql, type ApiError } from './api.js';

export const is_version_conflict = ({ status, sqlstate }: ApiError): boolean => status === 409 && sqlstate === '55000';
const kDuplicateName = '42P07';

interface Stored {
  sql: string | null;
  version: string | null;
}

export class Replacement {
  conflict = $state.raw<Stored | 'deleted' | null>(null); // what the last attempt found instead of the expected version
  overwrites = $state(false); // the user has accepted to replace `conflict`
  readonly kind: 'alert' | 'dashboard';

  constructor(kind: 'alert' | 'dashboard') {
    this.kind = kind;
  }

  // The statement must then be a plain CREATE, which fails if the name has been taken again.
  get recreates(): boolean {
    return this.overwrites && this.conflict === 'deleted';
  }

  // `version` is the one that the editor opened. Resolves to an error, or to null.
  async save(statement: string, name: string, version: string | null | undefined, accept = false): Promise<string | null> {
    const accepted = this.overwrites ? this.conflict : null;
    const result = await run_sql(statement, {
      accept,
      if_version: accepted === 'deleted' ? null : (accepted?.version ?? version),
    });
    if (!('error' in result) || !(accepted === 'deleted' ? result.sqlstate === kDuplicateName : is_version_conflict(result)))
      return error_of(result);
    const stored = await get_json<Stored>(`/api/${this.kind}s/${encodeURIComponent(name)}`);
    if ('error' in stored && (stored.status !== 404 || accepted === 'deleted')) return result.error;
    this.conflict = 'error' in stored ? 'deleted' : stored.value;
    this.overwrites = false;
    return `The ${this.kind} was ${'error' in stored ? 'deleted' : 'changed'} after you opened the editor. Nothing was saved.`;
  }
}
