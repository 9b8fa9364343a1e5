// SPDX-License-Identifier: Apache-2.0

using CsCheck;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Raft.Protocol.Etcd;
using static Raft.KeyValue.Tests.TestCommands;

namespace Raft.KeyValue.Tests;

/// <summary>Compares the store with <see cref="ModelStore"/> for random requests.</summary>
[Trait("Cases", "scaled")]
public sealed class ModelTests
{
    private static readonly Gen<RelativeRequest[]> History = RandomRequests.History;

    /// <summary>The number of commands per transaction, and the number of changes that each subsequent compaction step deletes.</summary>
    private static readonly Gen<(int BatchSize, int StepSize)> Batching = Gen.Select(Gen.Int[1, 9], Gen.Int[0, 5]);

    private static readonly (string Key, string End)[] Probes =
        [("\0", "\0"), ("a", "b"), ("a\0", "\0"), ("a\0\0b", "c"), ("a", ""), ("a\0", ""), ("ÿÿ", "")];

    [Fact]
    public void Responses_match_the_model_regardless_of_batching_compaction_and_sizes() =>
        Gen.Select(History, Batching, RandomSizes.Any).Seeded().Sample((history, batching, sizes) =>
        {
            var (store, model) = (new TestStore(sizes: sizes), new ModelStore());
            Replay(store, model, history, batching);
            AssertSameAtEveryRevision(store, model);
            store.DeleteCompacted(3);
            AssertSameAtEveryRevision(store, model);
        }, iter: RandomCases.Scale(1500));

    [Fact]
    public void The_same_commands_produce_the_same_data_on_disk_regardless_of_batching_and_sizes() =>
        Gen.Select(History, Batching, Batching, RandomSizes.Any).Seeded().Sample((history, one, other, sizes) =>
        {
            var (left, right) = (new TestStore(), new TestStore(sizes: sizes));
            Replay(left, new ModelStore(), history, one);
            Replay(right, new ModelStore(), history, other);
            Assert.Equal(left.Hash().Hash, right.Hash().Hash);
            left.DeleteCompacted();
            right.DeleteCompacted(1);
            Assert.Equal(left.Hash().Hash, right.Hash().Hash);
            Assert.Equal(left.Disk.Content, right.Disk.Content);
        }, iter: RandomCases.Scale(500));

    [Fact]
    public void The_hash_of_a_revision_does_not_depend_on_later_revisions() =>
        Gen.Select(History, Batching).Seeded().Sample((history, batching) =>
        {
            var (store, model) = (new TestStore(), new ModelStore());
            var hashes = new Dictionary<long, uint>();
            foreach (var relative in history)
            {
                var request = relative.At(store.Revision);
                if (request is CompactionRequest)
                    continue;
                Replay(store, model, [relative], batching);
                hashes[store.Revision] = store.Hash().Hash;
            }

            foreach (var (revision, hash) in hashes)
                Assert.Equal(hash, store.Hash(revision).Hash);
        }, iter: RandomCases.Scale(300));

    [Fact]
    public void Events_contain_all_changes_of_a_revision() =>
        Gen.Select(History, RandomSizes.Any).Seeded().Sample((history, sizes) =>
        {
            var store = new TestStore(sizes: sizes);
            foreach (var relative in history)
            {
                if (relative.At(store.Revision) is RangeRequest)
                    continue;
                var before = store.Revision;
                store.Apply(Command(relative.At(before)));
                if (store.Revision == before)
                {
                    Assert.Empty(store.LastEvents);
                    continue;
                }

                var earlier = ReadAll(store, before).ToDictionary(pair => pair.Key);
                var state = earlier.ToDictionary();
                foreach (var (change, sub) in store.LastEvents.Select((change, sub) => (change, sub)))
                {
                    using var view = store.Store.OpenView();
                    var previous = Reading.LargeValues.Complete(view.Reader, change.Previous);
                    var message = (change with { Previous = previous }).ToMessage(withPrevious: true);
                    Assert.Equal((store.Revision, sub), (message.Kv.ModRevision, change.Sub));
                    // A create event has no previous key-value pair, even if the key was deleted earlier in the same revision (etcd:
                    // IsCreateEvent).
                    var creates = message.Type == Event.Types.EventType.Put && message.Kv.CreateRevision == message.Kv.ModRevision;
                    Assert.Equal(creates ? null : earlier.GetValueOrDefault(message.Kv.Key), message.PrevKv);
                    if (message.Type == Event.Types.EventType.Put)
                        state[message.Kv.Key] = message.Kv;
                    else
                        Assert.True(state.Remove(message.Kv.Key));
                }

                Assert.Equal(ReadAll(store, store.Revision).ToHashSet(), state.Values.ToHashSet());
            }
        }, iter: RandomCases.Scale(300));

    private static void Replay(TestStore store, ModelStore model, RelativeRequest[] history, (int BatchSize, int StepSize) batching)
    {
        foreach (var batch in history.Chunk(batching.BatchSize))
        {
            var transaction = store.Store.Begin();
            foreach (var relative in batch)
            {
                var request = relative.At(model.Revision);
                Assert.Equal(model.Revision, transaction.Revision);
                if (request is RangeRequest range)
                    request = new TxnRequest { Success = { new RequestOp { RequestRange = range } } };
                var (expected, actual) = (model.Apply(request), transaction.Apply(Command(request)));
                AssertSame(request, expected, actual);
            }

            store.Store.Commit(transaction);
            if (batching.StepSize > 0)
                store.Store.CompactStep(batching.StepSize);
        }
    }

    private static void AssertSameAtEveryRevision(TestStore store, ModelStore model)
    {
        for (var revision = Math.Max(0, model.CompactedRevision - 1); revision <= model.Revision + 1; revision++)
        {
            foreach (var (key, end) in Probes)
            {
                var request = new RangeRequest { Key = Bytes(key), RangeEnd = Bytes(end), Revision = revision };
                AssertSame(request, model.Apply(request), store.TryRange(request).ToCommandResult());
            }
        }
    }

    private static void AssertSame(IMessage request, CommandResult expected, CommandResult actual)
    {
        // Formatting large values takes longer than the requests, so only a failure does it.
        if (expected != actual)
            Assert.Fail($"{request.Descriptor.Name} {request}\n model: {expected}\n store: {actual}");
    }

    private static RepeatedField<Protocol.Etcd.KeyValue> ReadAll(TestStore store, long revision) =>
        store.TryRange(new RangeRequest { Key = Bytes("\0"), RangeEnd = Bytes("\0"), Revision = revision }).Response?.Kvs ?? [];
}
