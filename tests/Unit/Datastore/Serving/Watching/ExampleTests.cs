// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.InMemory;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Serving.Watching;

namespace Raft.Serving.Tests.Watching;

/// <summary>Compiles and runs the example in the documentation of <see cref="WatchHub"/>.</summary>
public sealed class ExampleTests
{
    private readonly List<WatchMessage> _sent = [];

    [Fact]
    public void A_watcher_receives_committed_events()
    {
        using var store = new ConcurrentStore(new InMemoryOrderedStore());
        var key = ByteString.CopyFromUtf8("key");
        var transaction = store.Begin();
        transaction.Apply(new Command { Put = new PutRequest { Key = key } });

        var hub = new WatchHub(store, new WatchLimits());
        using var channel = hub.OpenChannel(wake: static () => { });
        channel.Create(new WatchCreateRequest { Key = key });

        store.Commit(transaction);
        hub.Publish(transaction.Events, store.Revision);
        hub.Dispatch();

        while (channel.TryTake(out var message))
            Send(message);

        Assert.Equal([0, 1], _sent.Select(message => message.Events.Count));
    }

    [Fact]
    public void The_documented_example_matches_the_test_code() =>
        DocumentationExample.AssertTested("datastore/Serving/Watching/WatchHub.cs", "tests/Unit/Datastore/Serving/Watching/ExampleTests.cs");

    private void Send(WatchMessage message) => _sent.Add(message);
}
