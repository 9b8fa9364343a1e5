// SPDX-License-Identifier: Apache-2.0

// Generates a text description of the changes between two states of a run.
const list = numbers => numbers.join(', ').replace(/, ([^,]*)$/, ' and $1');
const members = numbers => `${numbers.length > 1 ? 'members' : 'member'} ${list(numbers)}`;
const capital = text => text[0].toUpperCase() + text.slice(1);

const messageNames = {
  PreVoteRequest: 'pre-vote request', PreVoteResponse: 'pre-vote', VoteRequest: 'vote request', VoteResponse: 'vote',
  AppendRequest: 'append request', AppendResponse: 'append response', HeartbeatRequest: 'heartbeat', HeartbeatResponse: 'heartbeat response',
  SnapshotRequest: 'snapshot', TimeoutNow: 'request to campaign now',
};

export const nameOf = message => messageNames[message.kind];

const actions = {
  timeout: ([id]) => `The election timer of member ${id} expires.`,
  crash: ([id]) => `Member ${id} crashes.`,
  power: ([id]) => `Member ${id} loses power. Its unsynced writes are lost.`,
  start: ([id]) => `Member ${id} restarts.`,
  stall: ([id]) => `The disk of member ${id} stops responding for a while.`,
  tear: ([id]) => `Member ${id} loses power. Its new entries are on its disk, but its new commit index is not.`,
  freeze: () => 'The network is whole, but from now on, messages, disks and timers wait for the script.',
  sync: ([id]) => `The disk of member ${id} completes a write.`,
  beat: ([id]) => `The heartbeat timer of member ${id} expires.`,
  suspect: ([id]) => `Member ${id} has not heard from a leader for a while.`,
  lag: ([id]) => `The state machine of member ${id} becomes slow.`,
  apply: ([id]) => `The state machine of member ${id} completes its entries.`,
  recover: () => 'All faults end, and removed members are shut down. The others must now commit a write.',
  compact: ([id]) => `Member ${id} replaces the applied part of its log with a snapshot.`,
  put: ([word, id]) => `A client writes "${word}"${id ? ` to member ${id}` : ''}.`,
  get: ([id]) => `A client reads${id ? ` from member ${id}` : ''}.`,
  lead: ([id]) => `The leader transfers its leadership to member ${id}.`,
  add: ([id]) => `An administrator asks to add member ${id} as a learner.`,
  voter: ([id]) => `An administrator asks to add member ${id} as a voter.`,
  promote: ([id]) => `An administrator asks to promote learner ${id}.`,
  remove: ([id]) => `An administrator asks to remove member ${id}.`,
  heal: ids => ids.length ? `The link between ${members(ids)} is restored.` : 'The network is restored.',
  cut: words => {
    const at = words.findIndex(word => word === '/' || word === '>');
    const [one, other] = [words.slice(0, at), words.slice(at + 1)];
    return words[at] === '>' ? `Messages from ${members(one)} to ${members(other)} are lost.` : `The network separates ${members(one)} from ${members(other)}.`;
  },
  drop: ([kind, from, to]) => `The ${messageNames[kind]} from member ${from} to member ${to} is lost.`,
  hold: ([kind, from, to]) => `The ${messageNames[kind]} from member ${from} to member ${to} is delayed.`,
  now: ([kind, from, to]) => `The ${messageNames[kind]} from member ${from} to member ${to} arrives.`,
  twice: ([kind, from, to]) => `The ${messageNames[kind]} from member ${from} to member ${to} is duplicated.`,
};

export function describeAction(what) {
  const [verb, ...words] = what.split(' ');
  return actions[verb]?.(words) ?? null;
}

/** The events that happen between two frames. Each has a type, a text and, if possible, a member. */
export function describe(before, after) {
  const events = [];
  const add = (type, text, member) => { if (text) events.push({ at: after.at, type, text, member }); };
  if (after.action)
    add('action', describeAction(after.action.split(' ').slice(1).join(' ')));
  for (const member of after.members) {
    const old = before?.members.find(one => one.id === member.id);
    if (old && old !== member)
      describeMember(old, member, add);
  }
  for (const note of after.notes ?? [])
    add('note', note);
  for (const violation of after.violations ?? [])
    events.push({ at: after.at, type: 'violation', text: `${violation.rule}: ${violation.observation}.`, ...violation });
  return events;
}

function describeMember(old, member, add) {
  const name = `Member ${member.id}`;
  if (old.role !== member.role && old.role !== 'stopped' && member.role !== 'stopped') {
    if (member.role === 'precandidate')
      add('role', `${name} times out and starts a pre-vote.`, member.id);
    else if (member.role === 'candidate')
      add('role', `${name} becomes a candidate in term ${member.term}.`, member.id);
    else if (member.role === 'leader')
      add('leader', `${name} is elected leader of term ${member.term}.`, member.id);
    else if (old.role === 'leader')
      add('role', `${name} steps down.`, member.id);
  }
  if (member.vote && member.vote !== member.id && (member.vote !== old.vote || member.term !== old.term) && old.role !== 'stopped' && member.role !== 'stopped')
    add('vote', `${name} votes for member ${member.vote}.`, member.id);
  if (member.role === 'stopped' || old.role === 'stopped')
    return;
  const first = old.log.findIndex((entry, i) => member.base === old.base && member.log[i]?.[0] !== entry[0]);
  if (first >= 0 && old.log.length > 0 && old.base === member.base) {
    const words = old.log.slice(first).map(entry => entry[1]).filter(Boolean);
    add('replaced', `${name} removes ${words.length ? words.map(word => `"${word}"`).join(', ') : 'an entry'} because of a conflict with the leader's log.`, member.id);
  }
  if (member.role === 'leader' && member.commit > old.commit) {
    const words = member.log.slice(old.commit - member.base, member.commit - member.base).map(entry => entry[1]).filter(Boolean);
    if (words.length)
      add('commit', `${capital(words.map(word => `"${word}"`).join(', '))} ${words.length > 1 ? 'are' : 'is'} committed.`, member.id);
  }
}
