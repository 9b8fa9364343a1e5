// SPDX-License-Identifier: Apache-2.0

export const $ = id => document.getElementById(id);

const escapes = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;' };

/** A tagged template for HTML. Values are escaped, unless they are the result of another template. */
export function html(parts, ...values) {
  const text = values.map(value => [value].flat().map(one => one?.isHtml ? one : String(one ?? '').replace(/[&<>"]/g, character => escapes[character])).join(''));
  const result = new String(String.raw({ raw: parts }, ...text));
  result.isHtml = true;
  return result;
}

/** Replaces an element's content if it has changed. Keyboard focus moves to the control that replaces the focused one. */
export function render(element, content) {
  const text = String(content);
  if (element.rendered === text)
    return;
  const focused = element.querySelector(':focus-visible');
  element.rendered = text;
  element.innerHTML = text;
  if (focused)
    [...element.querySelectorAll(focused.tagName)].find(control => identify(control) === identify(focused))?.focus({ preventScroll: true });
}

const identify = control => control.id || JSON.stringify(control.dataset);

export const roleLetters = { follower: 'F', precandidate: 'P', candidate: 'C', leader: 'L', stopped: '×' };
export const roleNames = { follower: 'follower', precandidate: 'pre-candidate', candidate: 'candidate', leader: 'leader', stopped: 'stopped' };

export const seconds = ms => `${(ms / 1000).toFixed(2)} s`;
export const termColor = term => `var(--term-${term % 6})`;
