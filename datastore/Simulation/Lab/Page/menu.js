// SPDX-License-Identifier: Apache-2.0

import { $, html } from 'lab/html.js';

let close = () => {};

export const closeMenu = () => close();

/** Shows an action menu next to an element, or at the bottom of a small screen. Restores focus when the menu closes. */
export function openMenu(anchor, title, items, choose) {
  close();
  const menu = document.createElement('div');
  menu.className = 'menu';
  menu.setAttribute('role', 'menu');
  menu.setAttribute('aria-label', title);
  menu.innerHTML = html`<p>${title}</p>${items.map(([label, action, key]) => html`<button type="button" role="menuitem" data-action="${action}">${label}${key ? html`<kbd>${key}</kbd>` : ''}</button>`)}`;
  document.body.append(menu);
  const place = anchor.getBoundingClientRect();
  menu.style.left = `${Math.max(8, Math.min(place.right + 8, innerWidth - menu.offsetWidth - 8))}px`;
  menu.style.top = `${Math.max(8, Math.min(place.top, innerHeight - menu.offsetHeight - 8))}px`;
  const buttons = [...menu.querySelectorAll('button')];
  buttons[0]?.focus({ preventScroll: true });

  const onOutside = event => { if (!menu.contains(event.target)) close(); };
  close = () => {
    close = () => {};
    removeEventListener('pointerdown', onOutside, true);
    const hadFocus = menu.contains(document.activeElement);
    menu.remove();
    if (hadFocus)
      anchor.focus({ preventScroll: true });
  };
  addEventListener('pointerdown', onOutside, true);
  menu.addEventListener('click', event => {
    const action = event.target.closest('button')?.dataset.action;
    if (action) {
      close();
      choose(action);
    }
  });
  menu.addEventListener('keydown', event => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step)
      buttons[(buttons.indexOf(document.activeElement) + step + buttons.length) % buttons.length].focus();
    if (!event.ctrlKey && !event.metaKey && !event.altKey)
      buttons[items.findIndex(([, , key]) => key === event.key)]?.click();
    if (event.key === 'Escape' || event.key === 'Tab')
      close();
    if (step || event.key === 'Escape')
      event.preventDefault();
    event.stopPropagation();
  });
}

export function openDialog(content) {
  const dialog = $('dialog');
  dialog.innerHTML = html`<form method="dialog"><button aria-label="Close">×</button></form>${content}`;
  dialog.showModal();
  dialog.querySelector('.marked')?.scrollIntoView({ block: 'center' });
}
