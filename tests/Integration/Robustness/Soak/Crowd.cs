// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Robustness.Tests.Testbed;

namespace Raft.Robustness.Tests.Soak;

/// <summary>Short-lived clients: a million watches and leases in an hour, most of them on the member that never restarts.</summary>
internal sealed class Crowd(TestbedCluster cluster, TestbedMember steady, SoakCounts counts)
{
    public static readonly ByteString LargeKey = ByteString.CopyFromUtf8("/large");

    private const string User = "visitor", Password = "secret";
    private const int BatchSize = 150;

    private static readonly TimeSpan BatchInterval = TimeSpan.FromMilliseconds(500);

    private long _keys;

    public async Task PrepareAsync()
    {
        await steady.Auth.UserAddAsync(new() { Name = User, Password = Password });
        await steady.Auth.UserGrantRoleAsync(new() { User = User, Role = TestbedAccess.Client });
    }

    /// <summary>Two batches can overlap, so that a slow one does not lower the rate.</summary>
    public Task RunAsync(CancellationToken stop) => Task.WhenAll(
        counts.RepeatAsync(2 * BatchInterval, UseBatchAsync, stop), counts.RepeatAsync(2 * BatchInterval, UseBatchAsync, stop),
        counts.RepeatAsync(TimeSpan.FromMilliseconds(200), VisitAsync, stop), counts.RepeatAsync(BatchInterval, PutLargeAsync, stop));

    /// <summary>Watches new keys and prefixes, and attaches the keys to leases. Half of each are ended, and half are abandoned.</summary>
    private async Task UseBatchAsync()
    {
        var last = Interlocked.Add(ref _keys, BatchSize);
        var keys = Enumerable.Range(0, BatchSize).Select(offset => $"/crowd/{last - offset}/").ToList();
        using var stream = steady.Watches.Watch(deadline: SoakCounts.Deadline);
        foreach (var (index, key) in keys.Index())
        {
            var end = ByteString.CopyFromUtf8(index % 3 == 0 ? key[..^1] + '0' : "");
            await stream.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = ByteString.CopyFromUtf8(key), RangeEnd = end } });
        }
        for (var created = 0; created < BatchSize && await stream.ResponseStream.MoveNext(); created++)
            counts.Add(stream.ResponseStream.Current.Canceled ? "refused watches" : "watches");
        await Task.WhenAll(keys.Select(async (key, index) =>
        {
            var lease = await steady.Leases.LeaseGrantAsync(new() { TTL = 5 }, deadline: SoakCounts.Deadline);
            counts.Add("leases");
            await steady.KeyValue.PutAsync(new() { Key = ByteString.CopyFromUtf8(key), Lease = lease.ID }, deadline: SoakCounts.Deadline);
            if (index % 2 == 0)
                await steady.Leases.LeaseRevokeAsync(new() { ID = lease.ID }, deadline: SoakCounts.Deadline);
        }));
        for (var id = 0; id < BatchSize; id += 2)
            await stream.RequestStream.WriteAsync(new() { CancelRequest = new() { WatchId = id } });
    }

    /// <summary>Connects, logs in, reads and leaves, as a command-line tool does.</summary>
    private async Task VisitAsync()
    {
        var members = cluster.Members;
        using var channel = (Random.Shared.Next(2) == 0 ? steady : members[Random.Shared.Next(members.Count)]).Connect();
        var login = await new Auth.AuthClient(channel).AuthenticateAsync(
            new() { Name = User, Password = Password }, deadline: SoakCounts.Deadline);
        counts.Add("logins");
        counts.Add("connections");
        await new KV.KVClient(channel).RangeAsync(new() { Key = LargeKey }, new() { { "token", login.Token } }, SoakCounts.Deadline);
    }

    private async Task PutLargeAsync()
    {
        var value = new byte[20_000];
        Random.Shared.NextBytes(value);
        await steady.KeyValue.PutAsync(new() { Key = LargeKey, Value = ByteString.CopyFrom(value) }, deadline: SoakCounts.Deadline);
    }
}
