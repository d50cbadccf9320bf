// Keeps the order of a live list stable. Rows are reordered at most every few seconds, and never while the list has the pointer
// or the focus. Their values keep updating.
import type { Row } from '../live/panels.js';

const kReorderInterval = 5000; // ms

export class StableOrder {
  frozen = false;
  #rows: Row[] = [];
  #at = 0;

  order(rows: Row[], key: string, now: number): Row[] {
    if (!this.#rows.length || (!this.frozen && (now - this.#at >= kReorderInterval || rows.length !== this.#rows.length))) {
      this.#at = now;
      return (this.#rows = rows);
    }
    const fresh = new Map(rows.map((row) => [row[key], row]));
    return (this.#rows = this.#rows.map((row) => fresh.get(row[key]) ?? row));
  }
}

// Svelte action for the element that contains the list.
export const freeze_on_hover = (node: HTMLElement, stable: StableOrder): void => {
  const set = (frozen: boolean) => () => (stable.frozen = frozen);
  node.addEventListener('pointerenter', set(true));
  node.addEventListener('focusin', set(true));
  node.addEventListener('pointerleave', set(false));
  node.addEventListener('focusout', set(false));
};

// Svelte action that briefly highlights an element when its value changes.
export const highlight = (node: HTMLElement, value: unknown) => ({
  update(next: unknown) {
    if (next === value) return;
    value = next;
    node.classList.remove('chg');
    void node.offsetWidth; // forces a reflow, which restarts the animation
    node.classList.add('chg');
  },
});
