// Stores the session key for as long as a tab of this origin is open. Each tab has its own copy and sends it to new tabs on
// request.
const kStored = 'weir-login';
const kPatience = 250; // ms to wait for other tabs

type Word = { asks: true } | { key: string } | { left: true };

const others = typeof BroadcastChannel === 'undefined' ? null : new BroadcastChannel(kStored);

const tell = (word: Word): void => others?.postMessage(word);

const known = (): string => {
  try {
    return sessionStorage.getItem(kStored) ?? '';
  } catch {
    return ''; // storage is unavailable; the key lasts only for this page
  }
};
const remember = (key: string): void => {
  try {
    if (key) sessionStorage.setItem(kStored, key);
    else sessionStorage.removeItem(kStored);
  } catch {
    // storage is unavailable
  }
};

export const stored_key = {
  known,
  keep(key: string): void {
    remember(key);
    tell({ key });
  },
  forget(): void {
    remember('');
    tell({ left: true });
  },
  // Requests the key from other tabs. Resolves to "" if none has it.
  of_other_tab: (): Promise<string> =>
    new Promise((done) => {
      if (!others) return done('');
      const end = (key: string) => {
        others.removeEventListener('message', take);
        done(key);
      };
      const take = ({ data }: MessageEvent<Word>) => {
        if (!('key' in data)) return;
        remember(data.key);
        end(data.key);
      };
      others.addEventListener('message', take);
      setTimeout(() => end(''), kPatience);
      tell({ asks: true });
    }),
  // Serves key requests from other tabs. Calls `changed` when another tab logs in or out, which applies to all tabs.
  share(changed: () => void): void {
    others?.addEventListener('message', ({ data }: MessageEvent<Word>) => {
      const key = known();
      if ('asks' in data) {
        if (key) tell({ key });
      } else if (('key' in data ? data.key : '') !== key) {
        remember('key' in data ? data.key : '');
        changed();
      }
    });
  },
};
