// The definition that is being edited, with its undo history.
import { print_dashboard, type Definition } from './statement.js';

const kUndoStepsMax = 200;

export const moved = <T>(items: T[], from: number, to: number): T[] => {
  const result = items.filter((_, i) => i !== from);
  result.splice(to, 0, items[from]!);
  return result;
};

export class Draft {
  #steps = $state.raw<Definition[]>([]);
  #at = $state(0);
  readonly #original: string;

  constructor({ name, options, variables, panels }: Definition) {
    this.#steps = [{ name, options, variables, panels }];
    this.#original = this.statement;
  }

  get current(): Definition {
    return this.#steps[this.#at]!;
  }
  get statement(): string {
    return print_dashboard(this.current, true);
  }
  get is_changed(): boolean {
    return this.statement !== this.#original;
  }
  get can_undo(): boolean {
    return this.#at > 0;
  }
  get can_redo(): boolean {
    return this.#at < this.#steps.length - 1;
  }

  // One step of the history, unless nothing changes.
  change(parts: Partial<Definition>): void {
    const next = { ...this.current, ...parts };
    if (print_dashboard(next, true) === this.statement) return;
    this.#steps = [...this.#steps.slice(0, this.#at + 1), next].slice(-kUndoStepsMax);
    this.#at = this.#steps.length - 1;
  }

  undo(): void {
    if (this.can_undo) --this.#at;
  }
  redo(): void {
    if (this.can_redo) ++this.#at;
  }
}
