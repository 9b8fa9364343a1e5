// SPDX-License-Identifier: Apache-2.0

// Draws the page's Mermaid blocks in the colors of the current theme. The library is large, so only pages with a diagram load it.
(() => {
  /** @type {{source: string, figure: HTMLElement}[]} */
  const diagrams = [...document.querySelectorAll('code.mermaid')].map(code => {
    const figure = Object.assign(document.createElement('div'), { className: 'diagram' });
    code.parentElement.replaceWith(figure);
    return { source: code.textContent, figure };
  });
  if (diagrams.length === 0) return;

  const SCALE_MIN = 0.75; // leaves 12 pixels of the usual font
  const root = document.documentElement;
  let drawnTheme;
  let count = 0;

  async function draw() {
    const theme = getComputedStyle(root).colorScheme === 'dark' ? 'dark' : 'neutral';
    if (theme === drawnTheme) return;
    drawnTheme = theme;
    mermaid.initialize({ startOnLoad: false, theme });
    for (const { source, figure } of diagrams) {
      figure.innerHTML = (await mermaid.render(`diagram-${count++}`, source)).svg;
      const svg = figure.querySelector('svg');
      svg.style.minWidth = `${svg.viewBox.baseVal.width * SCALE_MIN}px`;
    }
  }

  const library = Object.assign(document.createElement('script'), { src: `${path_to_root}mermaid.js` });
  library.onload = () => {
    new MutationObserver(draw).observe(root, { attributeFilter: ['class'] });
    draw();
  };
  document.head.append(library);
})();
