// SPDX-License-Identifier: Apache-2.0

// Number keys select a member. Letter keys act on the selected member; without a selection, they run a toolbar action.
export function listenToKeys(lab) {
  const select = id => document.querySelector(`[data-member="${id}"]`)?.focus();
  const focused = () => Number(document.activeElement?.dataset?.member);
  const onMember = (key, tool) => () => focused() ? lab.actOn(focused(), key) : lab.tool(tool);
  const keys = {
    ' ': () => lab.play(),
    ArrowLeft: () => lab.step(-1),
    ArrowRight: () => lab.step(1),
    t: onMember('t', 'timeout'),
    k: onMember('k', 'crash'),
    p: onMember('p', 'power'),
    s: onMember('s', 'heal'),
    i: onMember('i', 'split'),
    x: () => lab.tool('split'),
    w: () => focused() ? lab.act(`put WORD ${focused()}`) : lab.tool('put'),
    h: () => lab.tool('heal'),
    u: () => lab.undo(),
    n: () => lab.jump('leader'),
    v: () => lab.jump('violation'),
    b: () => lab.rule && lab.setMode(lab.mode === 'broken' ? 'intact' : 'broken'),
    '?': () => lab.view.help(),
    Escape: () => document.activeElement?.blur(),
  };
  addEventListener('keydown', event => {
    if (event.ctrlKey || event.metaKey || event.altKey || event.target.closest('select, dialog') || !lab.state)
      return;
    const isButton = event.target.closest('button, summary');
    if (event.key === ' ' && isButton)
      return;
    if ((event.key === 'Enter' || event.key === ' ') && event.target.closest('[data-member], [data-message], [data-link]')) {
      event.preventDefault();
      event.target.closest('[data-member], [data-message], [data-link]').dispatchEvent(new MouseEvent('click', { bubbles: true }));
      return;
    }
    if (event.key >= '1' && event.key <= '9')
      select(Number(event.key));
    else if (keys[event.key]) {
      event.preventDefault();
      keys[event.key]();
    }
  });
}
