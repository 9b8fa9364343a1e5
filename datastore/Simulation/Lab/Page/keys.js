// SPDX-License-Identifier: Apache-2.0

// Number keys select a member. Letter keys act on the selected member; without a selection, they run a toolbar action.
export function listenToKeys(lab) {
  const select = id => document.querySelector(`[data-member="${id}"]`)?.focus();
  const focused = () => Number(document.activeElement?.dataset?.member);
  const onMember = (verb, tool) => () => focused() ? lab.act(`${verb} ${focused()}`) : lab.tool(tool);
  const keys = {
    ' ': () => lab.play(),
    ArrowLeft: () => lab.step(-1),
    ArrowRight: () => lab.step(1),
    t: onMember('timeout', 'timeout'),
    k: onMember('crash', 'crash'),
    p: onMember('power', 'crash'),
    s: () => focused() ? lab.act(`start ${focused()}`) : lab.tool('heal'),
    i: () => focused() ? lab.act(`cut ${focused()} / ${lab.state.members.map(member => member.id).filter(id => id !== focused()).join(' ')}`) : lab.tool('split'),
    x: () => lab.tool('split'),
    w: onMember('put WORD', 'put'),
    h: () => lab.tool('heal'),
    u: () => lab.undo(),
    n: () => lab.jump('leader'),
    v: () => lab.jump('violation'),
    b: () => lab.rule && lab.setMode(lab.mode === 'broken' ? 'intact' : 'broken'),
    '?': () => lab.view.help(),
    Escape: () => document.activeElement?.blur(),
  };
  addEventListener('keydown', event => {
    if (event.ctrlKey || event.metaKey || event.altKey || event.target.closest('input, select, dialog') || !lab.state)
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
