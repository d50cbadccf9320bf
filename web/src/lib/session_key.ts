// Stores the session key for as long as a tab of this origin is open. Each tab has its own copy and sends it to new tabs on
// request.
import { scoped_name } from './base_path.js';

const kStorageKey = scoped_name('weir-login');
const kTimeout = 250; // ms to wait for other tabs

type TabMessage = { request_key: true } | { key: string } | { left: true };

const channel = typeof BroadcastChannel === 'undefined' ? null : new BroadcastChannel(kStorageKey);

const broadcast = (message: TabMessage): void => channel?.postMessage(message);

const current = (): string => {
  try {
    return sessionStorage.getItem(kStorageKey) ?? '';
  } catch {
    return ''; // storage is unavailable; the key lasts only for this page
  }
};
const write = (key: string): void => {
  try {
    if (key) sessionStorage.setItem(kStorageKey, key);
    else sessionStorage.removeItem(kStorageKey);
  } catch {
    // storage is unavailable
  }
};

export const stored_key = {
  current,
  set(key: string): void {
    write(key);
    broadcast({ key });
  },
  clear(): void {
    write('');
    broadcast({ left: true });
  },
  // Requests the key from other tabs. Resolves to "" if none has it.
  request_from_tabs: (): Promise<string> =>
    new Promise((done) => {
      if (!channel) return done('');
      const end = (key: string) => {
        channel.removeEventListener('message', take);
        done(key);
      };
      const take = ({ data }: MessageEvent<TabMessage>) => {
        if (!('key' in data)) return;
        write(data.key);
        end(data.key);
      };
      channel.addEventListener('message', take);
      setTimeout(() => end(''), kTimeout);
      broadcast({ request_key: true });
    }),
  // Serves key requests from other tabs. Calls `changed` when another tab logs in or out, which applies to all tabs.
  share(changed: () => void): void {
    channel?.addEventListener('message', ({ data }: MessageEvent<TabMessage>) => {
      const key = current();
      if ('request_key' in data) {
        if (key) broadcast({ key });
      } else if (('key' in data ? data.key : '') !== key) {
        write('key' in data ? data.key : '');
        changed();
      }
    });
  },
};
