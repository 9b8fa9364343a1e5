// SPDX-License-Identifier: Apache-2.0

// A scenario as an object: { members, seed, rule, script: [{ at, what }], at, state }. World/Scenario.cs reads the same links.
// The further fields `mode` and `experiment` only select the view.
export function parse(link) {
  const query = new URLSearchParams(link.replace(/^#/, ''));
  const script = (query.get('do') ?? '').split(',').filter(Boolean).map(action => {
    const [at, ...words] = action.trim().split(' ');
    return { at: Number(at), what: words.join(' ') };
  });
  return {
    members: Number(query.get('members') ?? 3),
    seed: Number(query.get('seed') ?? 1),
    rule: query.get('rule') ?? '',
    script: script.sort((one, other) => one.at - other.at),
    at: Number(query.get('at') ?? 0),
    state: query.get('state') ?? '',
    mode: query.get('mode') ?? '',
    experiment: query.get('experiment') ?? '',
  };
}

/** Returns the value for the next write: "a" for the first write of a script, "b" for the second, and so on. */
export const nextWord = script => String.fromCharCode(97 + script.filter(action => action.what.startsWith('put ')).length % 26);

export function format({ members, seed, rule, script, at, state, mode, experiment }) {
  const actions = script.map(action => `${action.at} ${action.what}`).join(',');
  return [
    'v=1', `members=${members}`, `seed=${seed}`,
    ...rule ? [`rule=${rule}`] : [],
    ...actions ? [`do=${actions.replaceAll(' ', '+').replaceAll('>', '%3E')}`] : [],
    `at=${Math.floor(at ?? 0)}`,
    ...state ? [`state=${state}`] : [],
    ...mode ? [`mode=${mode}`] : [],
    ...experiment ? [`experiment=${experiment}`] : [],
  ].join('&');
}

/** Whether two scenarios produce the same run. */
export function haveSameInput(one, other) {
  const inputOf = ({ members, seed, rule, script }) => format({ members, seed, rule, script });
  return inputOf(one) === inputOf(other);
}
