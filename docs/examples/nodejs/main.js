// SPDX-License-Identifier: Apache-2.0

// Writes, reads, replaces and watches a key.
const { Etcd3 } = require('etcd3');

async function main() {
  const endpoints = process.argv[2] ?? 'localhost:2379,localhost:22379,localhost:32379';
  const client = new Etcd3({ hosts: endpoints.split(',') });

  const written = await client.put('greeting').value('hello');
  const revision = written.header.revision;
  console.log(`read ${await client.get('greeting')}`);

  // Replace the value only if the key has not changed since the first write.
  const replaced = await client
    .if('greeting', 'Mod', '==', revision)
    .then(client.put('greeting').value('goodbye'))
    .commit();
  console.log(`replaced: ${replaced.succeeded}`);

  // A watch can start at an earlier revision, so a client that reconnects does not miss a change.
  const watcher = await client.watch().key('greeting').startRevision(revision).create();
  let received = 0;
  await new Promise(resolve => watcher.on('put', pair => {
    console.log(`changed to ${pair.value}`);
    if (++received === 2) resolve();
  }));
  await watcher.cancel();
  client.close();
}

main();
