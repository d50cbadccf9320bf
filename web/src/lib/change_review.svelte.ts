// Asks the user before a statement loses history or has an effect outside Weir. parts/ReviewDialog.svelte shows the question.
import { run_sql, type ApiError, type Change } from './api.js';
import { is_code, is_word, tokens_of } from './tokens.js';

export type Decision = 'cancel' | 'apply' | 'accept';

const may_replace_objects = (sql: string): boolean =>
  tokens_of(sql)
    .filter(is_code)
    .some((token, i, code) => is_word(token, 'alter') || (is_word(token, 'create') && is_word(code[i + 1], 'or')));

export const is_harmful = ({ loss, effect }: Change): boolean => Boolean(loss || effect);

export class ChangeReview {
  changes = $state.raw<Change[] | null>(null); // set while the user decides
  #resolve: ((decision: Decision) => void) | null = null;

  // Resolves to an error if the node could not tell what the statements would do.
  async ask(sql: string, stop?: AbortSignal): Promise<Decision | ApiError> {
    if (!may_replace_objects(sql)) return 'apply';
    const preview = await run_sql(sql, { dry_run: true });
    if (stop?.aborted) return 'cancel';
    // A rejected text is invalid, which its execution reports, or has no dry run because it changes no definition.
    if ('error' in preview) return preview.sqlstate && preview.status < 500 ? 'apply' : preview;
    const changes = preview.value.changes ?? [];
    if (!changes.some(is_harmful)) return 'apply';
    this.changes = changes.filter((change) => change.action !== 'kept' || is_harmful(change));
    return new Promise((resolve) => (this.#resolve = resolve));
  }

  decide(decision: Decision): void {
    this.#resolve?.(decision);
    this.changes = this.#resolve = null;
  }
}
