// Client-side routing. The server returns the same document for every console path.
import { base_path } from './base_path.js';

export type PageName = 'overview' | 'topics' | 'sql' | 'shop' | 'alerts' | 'inbox';

export const pages: { name: PageName; title: string; key: string }[] = [
  { name: 'overview', title: 'Overview', key: 'o' },
  { name: 'topics', title: 'Topics', key: 't' },
  { name: 'sql', title: 'SQL', key: 's' },
  { name: 'shop', title: 'Dashboards', key: 'd' },
  { name: 'alerts', title: 'Alerts', key: 'a' },
  { name: 'inbox', title: 'Inbox', key: 'i' },
];

interface Place {
  page: PageName;
  id: string | null;
  rest: string; // the URL fragment: page state, which is not sent to the server
}

const local_path = (pathname: string): string => (pathname.startsWith(base_path + '/') ? pathname.slice(base_path.length) : '');

const read = (): Place => {
  const [name, id] = local_path(location.pathname).split('/').filter(Boolean);
  const page = pages.find((p) => p.name === name);
  const rest = location.hash.slice(1);
  return page ? { page: page.name, id: id ? decodeURIComponent(id) : null, rest } : { page: 'shop', id: null, rest };
};

class Route {
  #at = $state.raw(read());

  get page(): PageName {
    return this.#at.page;
  }
  get id(): string | null {
    return this.#at.id;
  }
  get rest(): string {
    return this.#at.rest;
  }

  // `instead` replaces the current history entry, as for a selection within a page.
  go(path: string, instead = false): void {
    const url = base_path + path;
    if (url !== location.pathname + location.hash) history[instead ? 'replaceState' : 'pushState'](null, '', url);
    const before = this.#at.page;
    this.#at = read();
    if (before !== this.#at.page) scrollTo(0, 0);
  }

  constructor() {
    addEventListener('popstate', () => (this.#at = read()));
    // Links within the console switch pages without a reload. Clicks with a modifier key are left to the browser.
    addEventListener('click', (event) => {
      const to = (event.target as Element).closest('a');
      if (!to || event.defaultPrevented || event.button || event.metaKey || event.ctrlKey || event.shiftKey || event.altKey)
        return;
      const path = local_path(to.pathname);
      const known = to.origin === location.origin && pages.some((p) => p.name === path.split('/')[1]);
      if (!known || to.target || to.hasAttribute('download')) return;
      event.preventDefault();
      this.go(path + to.hash);
    });
  }
}

export const route = new Route();
