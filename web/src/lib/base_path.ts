// The path below which a reverse proxy publishes the console, such as "/weir"; empty at the root. It is derived from the URL of
// this script, which also works in the SharedWorker. Paths elsewhere in the console are relative to it.
export const base_path = new URL(import.meta.url).pathname.replace(/\/(assets|src\/lib)\/[^/]*$/, '');

// Consoles of different clusters can share an origin, but must not share a session.
export const scoped_name = (name: string): string => name + base_path;
