// The light or dark theme, which follows the system until the user chooses one. Also resolves the colors of styles/tokens.css for
// canvases.
const kStorageKey = 'weir-theme';

export const stored = (key: string): string | null => {
  try {
    return localStorage.getItem(key);
  } catch {
    return null; // storage is unavailable, as in a private window
  }
};
export const store = (key: string, value: string): void => {
  try {
    localStorage.setItem(key, value);
  } catch {
    // storage is unavailable; the setting lasts only for this page
  }
};

class Theme {
  dark = $state(false);
  #system = matchMedia('(prefers-color-scheme: dark)');
  #colors = new Map<string, string>();
  #probe = document.createElement('i');

  constructor() {
    const chosen = stored(kStorageKey);
    this.#probe.hidden = true;
    this.#set(chosen === 'dark' || chosen === 'light' ? chosen === 'dark' : null);
    this.#system.addEventListener('change', () => this.#set(stored(kStorageKey) ? this.dark : null));
  }

  toggle(): void {
    store(kStorageKey, this.dark ? 'light' : 'dark');
    this.#set(!this.dark);
  }

  // Resolves a CSS variable or #rrggbb to a canvas color. Reads `dark`, so that a drawing reruns when the theme changes.
  color(name: string, alpha = 1): string {
    void this.dark;
    let color = this.#colors.get(name);
    if (!color) {
      if (!this.#probe.isConnected) document.body.append(this.#probe);
      this.#probe.style.color = name.startsWith('#') ? name : `var(${name})`;
      color = getComputedStyle(this.#probe).color;
      this.#colors.set(name, color);
    }
    return alpha === 1 ? color : color.replace('rgb(', 'rgba(').replace(')', `, ${alpha})`);
  }

  #set(dark: boolean | null): void {
    document.documentElement.style.colorScheme = dark == null ? '' : dark ? 'dark' : 'light';
    this.#colors.clear();
    this.dark = dark ?? this.#system.matches;
  }
}

export const theme = new Theme();
