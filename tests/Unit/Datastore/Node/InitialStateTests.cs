// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Applying;
using Raft.Node.Membership;
using Raft.Node.Tests.Fakes;
using Raft.Protocol.Etcd;
using Raft.Serving;

namespace Raft.Node.Tests;

public sealed class InitialStateTests
{
    [Fact]
    public async Task Restoring_a_backup_replaces_the_members_and_the_log_position()
    {
        using var state = new MemoryState();
        await InitialState.WriteAsync(state, [new Member { ID = 1 }, new Member { ID = 2 }]);
        using (var previous = new ConcurrentStore(state))
        {
            var transaction = previous.Begin();
            var directory = new MemberDirectory();
            directory.Load(previous);
            directory.Apply(new ConfigurationChange(ConfigurationChangeKind.RemoveMember, new MemberId(2), default), new Member());
            directory.Write(transaction);
            new AppliedRecord(new EntryId(new Term(7), new LogIndex(500)), new Configuration([new MemberId(1)], [])).Write(transaction);
            previous.Commit(transaction);
        }

        await InitialState.RestoreAsync(
            state, [new Member { ID = 11, Name = "a" }, new Member { ID = 12 }, new Member { ID = 13 }], new(2), revisionBump: 0);
        state.Crash();

        using var store = new ConcurrentStore(state);
        var configuration = new Configuration([new MemberId(11), new MemberId(12), new MemberId(13)], []);
        Assert.Equal(new AppliedRecord(InitialState.Origin, configuration), AppliedRecord.Read(store));
        var members = new MemberDirectory();
        members.Load(store);
        Assert.Equal([11, 12, 13], members.Members.Keys);
        Assert.Empty(members.Removed);
    }

    [Theory]
    [InlineData(2u)]
    [InlineData(8u)]
    [InlineData(Protocol.ClusterVersion.Latest)]
    public async Task A_restored_cluster_starts_at_the_oldest_supported_version(uint source)
    {
        using var state = new MemoryState();
        using (var previous = new ConcurrentStore(state))
        {
            var transaction = previous.Begin();
            new AppliedRecord(InitialState.Origin, Configuration.Empty) { ClusterVersion = source }.Write(transaction);
            previous.Commit(transaction);
        }

        await InitialState.RestoreAsync(state, [new() { ID = 11 }], new(2), revisionBump: 0);

        using var store = new ConcurrentStore(state);
        Assert.Equal(Protocol.ClusterVersion.Oldest, AppliedRecord.Read(store).ClusterVersion);
    }

    [Fact]
    public async Task Restoring_a_backup_without_member_state_fails()
    {
        using var state = new MemoryState();
        await Assert.ThrowsAsync<InvalidDataException>(() => InitialState.RestoreAsync(state, [new() { ID = 11 }], new(2), revisionBump: 0));
        Assert.Equal(0, state.Batches);
    }
}
