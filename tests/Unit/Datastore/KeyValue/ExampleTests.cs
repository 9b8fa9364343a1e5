// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.InMemory;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.KeyValue.Tests;

/// <summary>Compiles and runs the example in the documentation of <see cref="KeyValueStore"/>.</summary>
public sealed class ExampleTests
{
    [Fact]
    public void A_store_keeps_historical_revisions()
    {
        var (key, value) = (ByteString.CopyFromUtf8("key"), ByteString.CopyFromUtf8("value"));

        var store = new KeyValueStore(new InMemoryOrderedStore());

        var transaction = store.Begin();
        transaction.Apply(new Command { Put = new PutRequest { Key = key, Value = value } });
        transaction.Apply(new Command { DeleteRange = new DeleteRangeRequest { Key = key } });
        store.Commit(transaction); // one atomic write, two revisions

        using var view = store.OpenView();
        var current = view.Range(new RangeRequest { Key = key }).Response!;
        var historical = view.Range(new RangeRequest { Key = key, Revision = 2 }).Response!;

        Assert.Empty(current.Kvs);
        Assert.Equal(value, historical.Kvs.Single().Value);
    }

    [Fact]
    public void The_documented_example_matches_the_test_code() =>
        DocumentationExample.AssertTested("datastore/KeyValue/KeyValueStore.cs", "tests/Unit/Datastore/KeyValue/ExampleTests.cs");
}
