// What the browser remembers for single sign-on; see docs/single-sign-on.md.
import { base_path, scoped_name } from './base_path.js';

const kAttemptKey = scoped_name('weir-sign-on');
const kLogoutKey = scoped_name('weir-logout-url');

interface Attempt {
  handle: string; // proves that this tab started the login
  path: string; // the requested page
}

export const is_callback = (): boolean => location.pathname === base_path + '/login/callback';

// Returns false if storage is unavailable.
export const save_attempt = (handle: string): boolean => {
  const path = location.pathname.slice(base_path.length) + location.search + location.hash;
  try {
    sessionStorage.setItem(kAttemptKey, JSON.stringify({ handle, path }));
    return true;
  } catch {
    return false;
  }
};

export const take_attempt = (): Attempt => {
  try {
    const text = sessionStorage.getItem(kAttemptKey);
    sessionStorage.removeItem(kAttemptKey);
    if (text) return JSON.parse(text) as Attempt;
  } catch {
    // storage is unavailable
  }
  return { handle: '', path: '/' };
};

// Sets or removes the provider's logout page for all tabs, and returns the previous one.
export const replace_logout_url = (url?: string): string | null => {
  try {
    const previous = localStorage.getItem(kLogoutKey);
    if (url) localStorage.setItem(kLogoutKey, url);
    else localStorage.removeItem(kLogoutKey);
    return previous;
  } catch {
    return null;
  }
};
