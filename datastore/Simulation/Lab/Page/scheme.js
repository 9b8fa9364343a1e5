// SPDX-License-Identifier: Apache-2.0

// The light or dark scheme. The lab shares the user's choice with the manual, which keeps the name of its theme under this key.
const KEY = 'mdbook-theme';
const darkThemes = ['coal', 'navy', 'ayu'];
const { dataset } = document.documentElement;

export function switchScheme() {
  const isDark = dataset.scheme ? dataset.scheme === 'dark' : matchMedia('(prefers-color-scheme: dark)').matches;
  dataset.scheme = isDark ? 'light' : 'dark';
  withStorage(storage => storage.setItem(KEY, isDark ? 'light' : 'navy'));
}

function withStorage(use) {
  try {
    use(localStorage);
  } catch {
    // A browser can deny storage to a page that was opened from a file. The choice then lasts until the page closes.
  }
}

withStorage(storage => {
  const theme = storage.getItem(KEY);
  if (theme)
    dataset.scheme = darkThemes.includes(theme) ? 'dark' : 'light';
});
