// SPDX-License-Identifier: Apache-2.0

// Writes, reads, replaces and watches a key.
using dotnet_etcd;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;

var endpoints = args.Length > 0 ? args[0] : "http://localhost:2379,http://localhost:22379,http://localhost:32379";

// Keep one client until the program ends. Disposing it during a watch can make the library print an error.
var client = new EtcdClient(endpoints, configureChannelOptions: options => options.Credentials = ChannelCredentials.Insecure);
var key = ByteString.CopyFromUtf8("greeting");

var written = await client.PutAsync("greeting", "hello");
var revision = written.Header.Revision;
Console.WriteLine($"read {await client.GetValAsync("greeting")}");

// Replace the value only if the key has not changed since the first write.
var replaced = await client.TransactionAsync(new TxnRequest
{
    Compare = { new Compare { Key = key, Target = Compare.Types.CompareTarget.Mod, ModRevision = revision } },
    Success = { new RequestOp { RequestPut = new PutRequest { Key = key, Value = ByteString.CopyFromUtf8("goodbye") } } },
});
Console.WriteLine($"replaced: {replaced.Succeeded}");

// A watch can start at an earlier revision, so a client that reconnects does not miss a change.
var changes = 0;
var finished = new TaskCompletionSource();
await client.WatchAsync(
    new WatchRequest { CreateRequest = new() { Key = key, StartRevision = revision } },
    response =>
    {
        foreach (var change in response.Events)
        {
            Console.WriteLine($"changed to {change.Kv.Value.ToStringUtf8()}");
            if (++changes == 2) finished.SetResult();
        }
    });
await finished.Task;
