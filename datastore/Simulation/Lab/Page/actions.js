// SPDX-License-Identifier: Apache-2.0

const MEMBERS_MAX = 9;

// User actions for members, messages and network links. Each action is [label, script command, optional shortcut key].
const others = (state, id) => state.members.map(member => member.id).filter(other => other !== id).join(' ');

export function memberActions(state, id) {
  const member = state.members.find(one => one.id === id);
  if (member.role === 'stopped')
    return [['Start', `start ${id}`, 's'], ['Remove from the cluster', `remove ${id}`]];
  return [
    ...member.role === 'leader' ? [['Write a value', `put WORD ${id}`, 'w']] : [['Trigger an election timeout', `timeout ${id}`, 't'], ['Transfer leadership to it', `lead ${id}`]],
    ['Read from this member', `get ${id}`],
    ['Crash the process', `crash ${id}`, 'k'],
    ['Cut the power: unsynced writes are lost', `power ${id}`, 'p'],
    ['Stall its disk for 2 s', `stall ${id} 2000`],
    ...state.members.length > 1 ? [['Isolate it', `cut ${id} / ${others(state, id)}`, 'i']] : [],
    ['Replace its log with a snapshot', `compact ${id}`],
    member.kind === 'learner' ? ['Promote to voter', `promote ${id}`] : ['Remove from the cluster', `remove ${id}`],
  ];
}

export function messageActions(state, id) {
  const message = state.messages.find(one => one.id === id);
  const same = state.messages.filter(one => one.kind === message.kind && one.from === message.from && one.to === message.to);
  const newer = same.length - 1 - same.indexOf(message);
  const name = `${message.kind} ${message.from} ${message.to}${newer ? ` ${newer}` : ''}`;
  return [['Drop it', `drop ${name}`], message.arrives < 0 ? ['Release it', `now ${name}`] : ['Hold it back', `hold ${name}`], ['Deliver it now', `now ${name}`], ['Duplicate it', `twice ${name}`]];
}

export function linkActions(state, link) {
  const [one, other] = link.split(' ');
  return state.cut.some(([from, to]) => [`${from} ${to}`, `${to} ${from}`].includes(link))
    ? [['Repair the link', `heal ${one} ${other}`]]
    : [['Cut the link', `cut ${one} / ${other}`], [`Drop messages from ${one} to ${other}`, `cut ${one} > ${other}`], [`Drop messages from ${other} to ${one}`, `cut ${other} > ${one}`]];
}

export const leaderOf = state => state.members.filter(member => member.role === 'leader').sort((one, other) => other.term - one.term)[0];

/** Isolates the leader in a minority partition. */
export function splitAction(state) {
  const ids = state.members.map(member => member.id);
  const leader = leaderOf(state)?.id ?? ids[0];
  const minority = [leader, ...ids.filter(id => id !== leader)].slice(0, Math.max(1, Math.ceil(ids.length / 2) - 1));
  return ids.length > 1 ? `cut ${minority.join(' ')} / ${ids.filter(id => !minority.includes(id)).join(' ')}` : null;
}

/** Adds a learner with the lowest unused ID. */
export function addAction(state) {
  const ids = Array.from({ length: MEMBERS_MAX }, (_, i) => i + 1);
  const unused = ids.find(id => !state.members.some(member => member.id === id));
  return unused ? `add ${unused}` : null;
}

/** Repairs the network and starts all stopped members. */
export const repairActions = state => ['heal', ...state.members.filter(member => member.role === 'stopped').map(member => `start ${member.id}`)];
