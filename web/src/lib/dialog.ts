// Calls `handler` as soon as the dialog has closed: <dialog use:on_close={() => (is_open = false)}>
//
// The browser's own `close` event comes a frame later. By then the user may have opened another dialog, which the handler
// would close.
export const on_close = (dialog: HTMLDialogElement, handler: () => void) => {
  const observer = new MutationObserver(() => dialog.open || handler());
  observer.observe(dialog, { attributeFilter: ['open'] });
  return { update: (next: () => void) => (handler = next), destroy: () => observer.disconnect() };
};
