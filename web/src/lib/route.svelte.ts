// Client-side routing. The server returns the same document for every console path (src/weir/console/static_pages.cc).
import { base_path } from './base_path.js';

export const pages = [
  { name: 'overview', title: 'Overview', key: 'o' },
  { name: 'topics', title: 'Topics', key: 't' },
  { name: 'groups', title: 'Groups', key: 'g' },
  { name: 'nodes', title: 'Nodes', key: 'n' },
  { name: 'pipelines', title: 'Pipelines', key: 'p' },
  { name: 'sql', title: 'SQL', key: 's' },
  { name: 'dashboards', title: 'Dashboards', key: 'd' },
  { name: 'alerts', title: 'Alerts', key: 'a' },
  { name: 'inbox', title: 'Inbox', key: 'i' },
  { name: 'schemas', title: 'Schemas', key: 'c' },
  { name: 'security', title: 'Security', key: 'u' },
] as const;

export type PageName = (typeof pages)[number]['name'];

// The path of a page, or of one of its objects, for `route.go`. Browsers remove "." and ".." from paths, so those go into the query.
export const path_of = (page: PageName, id?: string | number | null): string => {
  if (id == null) return '/' + page;
  return /^\.{0,2}$/.test(String(id)) ? `/${page}?id=${id}` : `/${page}/${encodeURIComponent(id)}`;
};
// Like `path_of`, for the `href` of a link.
export const href_of = (page: PageName, id?: string | number | null): string => base_path + path_of(page, id);

interface Place {
  page: PageName;
  id: string | null;
  search: string;
  rest: string; // the URL fragment: page state, which is not sent to the server
}

const local_path = (pathname: string): string => (pathname.startsWith(base_path + '/') ? pathname.slice(base_path.length) : '');
const page_named = (name: string | undefined): PageName | undefined => pages.find((page) => page.name === name)?.name;

const decoded = (text: string): string => {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
};

const read = (): Place => {
  const [name, id] = local_path(location.pathname).split('/').filter(Boolean);
  const { search, hash } = location;
  const named = id ? decoded(id) : new URLSearchParams(search).get('id');
  return { page: page_named(name) ?? 'overview', id: named, search, rest: hash.slice(1) };
};

class Route {
  #at = $state.raw(read());

  // Each of these changes only when its own part of the URL does.
  readonly page: PageName = $derived(this.#at.page);
  readonly id: string | null = $derived(this.#at.id);
  readonly rest: string = $derived(this.#at.rest);
  readonly #search = $derived(this.#at.search);
  // To change a parameter, call `set_query`.
  readonly query: URLSearchParams = $derived(new URLSearchParams(this.#search));

  // If set, it is called before another page or object is opened, and returns false to stay. For unsaved changes.
  may_leave: (() => boolean) | null = null;
  #url = location.href;

  // `instead` replaces the current history entry, as for a selection within a page.
  go(path: string, instead = false): void {
    const url = base_path + path;
    if (this.#stays(url)) return;
    if (url !== location.pathname + location.search + location.hash)
      history[instead ? 'replaceState' : 'pushState'](null, '', url);
    const before = this.#at.page;
    this.#update();
    if (before !== this.#at.page) scrollTo(0, 0);
  }

  // Sets query parameters, and removes those whose value is null.
  set_query(values: Record<string, string | null>, instead = true): void {
    // eslint-disable-next-line svelte/prefer-svelte-reactivity
    const query = new URLSearchParams(location.search);
    for (const [name, value] of Object.entries(values)) {
      if (value == null) query.delete(name);
      else query.set(name, value);
    }
    const search = query.toString();
    this.go(local_path(location.pathname) + (search ? '?' + search : '') + location.hash, instead);
  }

  // An editor is a page of its own, although only the parameter `edit` distinguishes its URL.
  #stays(url: string): boolean {
    const page_at = (text: string): string => {
      const { pathname, searchParams } = new URL(text, this.#url);
      return pathname + (searchParams.has('edit') ? '?edit' : '');
    };
    return page_at(url) !== page_at(this.#url) && this.may_leave?.() === false;
  }

  #update(): void {
    this.#url = location.href;
    this.#at = read();
  }

  constructor() {
    addEventListener('popstate', () => (this.#stays(location.href) ? history.pushState(null, '', this.#url) : this.#update()));
    // Links within the console switch pages without a reload. Clicks with a modifier key are left to the browser.
    addEventListener('click', (event) => {
      const to = (event.target as Element).closest('a');
      if (!to || event.defaultPrevented || event.button || event.metaKey || event.ctrlKey || event.shiftKey || event.altKey)
        return;
      if (to.hasAttribute('target') || to.hasAttribute('download')) return;
      const url = new URL(to.getAttribute('href') ?? '', location.href); // an SVG link has no `pathname`
      const path = local_path(url.pathname);
      if (url.origin !== location.origin || !page_named(path.split('/')[1])) return;
      event.preventDefault();
      this.go(path + url.search + url.hash);
    });
  }
}

export const route = new Route();
