// Calls `handler` as soon as the dialog has closed: <dialog {@attach on_close(() => (is_open = false))}>
//
// The browser's own `close` event comes a frame later. By then the user may have opened another dialog, which the handler
// would close. Wrap a prop in a function: a new value would replace the observer, and drop a change that it has yet to report.
export const on_close = (handler: () => void) => (dialog: HTMLDialogElement) => {
  const observer = new MutationObserver(() => dialog.open || handler());
  observer.observe(dialog, { attributeFilter: ['open'] });
  return () => observer.disconnect();
};
