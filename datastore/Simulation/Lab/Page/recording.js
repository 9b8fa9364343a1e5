// SPDX-License-Identifier: Apache-2.0

import { unpack } from 'lab/engine.js';

const PREFIX = '#recording=';

/** Whether a link contains the states of a failed test instead of a script. World/TestRecording.cs writes such links. */
export const isRecording = link => link.startsWith(PREFIX);

/** Returns the recording as an experiment. Links are untrusted, so only the expected fields of a frame are kept. */
export async function readRecording(link) {
  const recording = JSON.parse(await unpack(link.slice(PREFIX.length)));
  const start = recording.frames[0].at;
  const frames = recording.frames.map(({ at, members, messages, cut }) => ({
    at: at - start,
    members: members.map(member => ({ ...member, timerStart: member.timerStart - start, timerEnd: member.timerEnd - start })),
    messages: messages.map(message => ({ ...message, sent: message.sent - start, arrives: message.arrives - start })),
    cut,
  }));
  return { id: 'recording', question: `Failed test: ${recording.test}`, text: recording.failure, link, frames, end: frames.at(-1).at };
}
