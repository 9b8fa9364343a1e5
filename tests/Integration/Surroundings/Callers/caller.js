// SPDX-License-Identifier: Apache-2.0

// A caller with the Node.js library etcd3. CallingApplication.cs describes its work, its arguments and its output.
const { readFileSync } = require('node:fs');
const { setTimeout: sleep } = require('node:timers/promises');
const { Etcd3 } = require('etcd3');

const callTimeoutMs = 5000;
const callPauseMs = 50;
const keptLeaseSeconds = 9;
const renewedLeaseSeconds = 3600;

function connect(folder, hosts) {
  const read = name => readFileSync(`${folder}/${name}`);
  const credentials = { rootCertificate: read('ca.crt'), privateKey: read('client.key'), certChain: read('client.crt') };
  return new Etcd3(hosts[0].startsWith('https:') ? { hosts, credentials } : { hosts });
}

function reportError(activity, error) {
  console.log(`${activity} error ${JSON.stringify(error.message)}`);
}

async function repeat(activity, call) {
  for (let number = 1; ; number++) {
    try {
      await call({ deadline: Date.now() + callTimeoutMs }, number);
      console.log(`${activity} ok ${number}`);
    } catch (error) {
      reportError(activity, error);
    }
    await sleep(callPauseMs);
  }
}

async function main(name, folder, revision, ...hosts) {
  const client = connect(folder, hosts);
  const renewed = client.lease(renewedLeaseSeconds, { autoKeepAlive: false });
  await renewed.grant();

  // The library opens both streams again by itself.
  const kept = client.lease(keptLeaseSeconds);
  kept.on('keepaliveSucceeded', response => console.log(`lease ok ${response.ID}`));
  kept.on('lost', error => reportError('lease', error));
  const watcher = client.watch().key('tick').startRevision(revision).watcher();
  watcher.on('put', pair => console.log(`watch ok ${pair.mod_revision} ${pair.version}`));
  watcher.on('error', error => reportError('watch', error));

  repeat('write', (options, number) => client.put(`writes/${name}/${number}`).value('').options(options).exec());
  repeat('read', options => client.get('tick').options(options).exec());
  repeat('renew', options => renewed.keepaliveOnce(options));
}

main(...process.argv.slice(2));
