// Makes the values of a panel that is drawn in HTML respond to a click, a tap, Enter and Space.
import type { Cell } from '../lib/query.js';
import type { PanelBodyProps } from './model.js';

// The cell that a figure shows. The column null stands for the whole row.
export interface Origin {
  row: Cell[];
  column: number | null;
}

const kSteps: Record<string, number> = { ArrowLeft: -1, ArrowUp: -1, ArrowRight: 1, ArrowDown: 1 };

// In a table, Up and Down stay in the column.
const neighbour = (element: HTMLElement, key: string): Element | null | undefined => {
  const all = [...(element.closest('.body, .headline')?.querySelectorAll('[data-selectable]') ?? [])];
  const stride = element instanceof HTMLTableCellElement && /Up|Down/.test(key) ? element.parentElement!.children.length : 1;
  return all[all.indexOf(element) + kSteps[key]! * stride];
};

// The attributes of the element. Tab stops at the first value of a panel, and the arrow keys move to the others.
export const selectable = (select: PanelBodyProps['select'], origin: Origin | null | undefined, is_first: boolean) => {
  if (!select || !origin) return {};
  return {
    'data-selectable': '',
    role: 'button',
    tabindex: is_first ? 0 : -1,
    onclick: ({ currentTarget }: MouseEvent) => {
      const text = getSelection();
      if (!text || text.isCollapsed || !text.containsNode(currentTarget as Node, true)) select(origin.row, origin.column);
    },
    onkeydown: (event: KeyboardEvent) => {
      if (event.target !== event.currentTarget || event.altKey || event.ctrlKey || event.metaKey) return;
      if (event.key === 'Enter' || event.key === ' ') select(origin.row, origin.column);
      else if (kSteps[event.key]) (neighbour(event.target as HTMLElement, event.key) as HTMLElement | undefined)?.focus();
      else return;
      event.preventDefault();
    },
  };
};
