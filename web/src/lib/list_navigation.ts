// Arrow key navigation for a list whose selected row has aria-current. The focus follows the selection.
import { tick } from 'svelte';

export const step = async (
  event: KeyboardEvent,
  ids: string[],
  chosen: string | null,
  open: (id: string) => void,
): Promise<void> => {
  const way = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  if (!way || !ids.length) return;
  event.preventDefault();
  const list = (event.currentTarget as Element).closest('table');
  open(ids[Math.max(0, Math.min(ids.length - 1, ids.indexOf(chosen ?? '') + way))]!);
  await tick();
  list?.querySelector<HTMLElement>('[aria-current]')?.focus();
};

// Scrolls to the detail pane, which a narrow screen shows above the list.
export const reveal = async (): Promise<void> => {
  await tick();
  if (matchMedia('(max-width: 1100px)').matches) document.querySelector('.duo > :last-child')?.scrollIntoView();
};
