// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;

namespace Raft.Server.Tests.Fixtures;

/// <summary>Talks to a member from the moment at which it answers after a restart.</summary>
internal sealed class RestartedMember(LocalMember member) : IDisposable
{
    public const string NotCaughtUp = "has not caught up with its cluster since its start";

    /// <summary>A channel from before the restart would back off.</summary>
    public GrpcChannel Channel { get; } = GrpcChannel.ForAddress(member.ClientUrl);

    public KV.KVClient Kv => new(Channel);

    public Maintenance.MaintenanceClient Maintenance => new(Channel);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    /// <summary>Starts a stopped member, and waits only until it is live.</summary>
    public static async Task<RestartedMember> StartAsync(LocalCluster cluster, LocalMember member, params string[] options)
    {
        cluster.Start(member, options: options);
        await LocalCluster.WaitUntilLiveAsync(member);
        return new(member);
    }

    public static async Task EnableAuthenticationAsync(ChannelBase channel)
    {
        var auth = new Auth.AuthClient(channel);
        await auth.UserAddAsync(new() { Name = "root", Password = "password" }, cancellationToken: Stop);
        await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" }, cancellationToken: Stop);
        await auth.AuthEnableAsync(new(), cancellationToken: Stop);
    }

    public Task<bool> ProbeAsync(string path) => member.ProbeAsync(path);

    /// <summary>Counts keys with a serializable read.</summary>
    public async Task<long> CountAsync(string prefix, Metadata? metadata = null)
    {
        var request = new RangeRequest
        {
            Key = BulkClient.Bytes(prefix),
            RangeEnd = BulkClient.Bytes(prefix + "~"),
            CountOnly = true,
            Serializable = true,
        };
        return (await Kv.RangeAsync(request, metadata, cancellationToken: Stop)).Count;
    }

    /// <summary>Returns the response to the creation of a watch without a start revision.</summary>
    public async Task<WatchResponse> WatchAsync(Metadata? metadata = null)
    {
        using var call = new Watch.WatchClient(Channel).Watch(metadata, cancellationToken: Stop);

        // If the member has already refused the stream, the write can fail as canceled. The read then reports the member's status.
        await call.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = BulkClient.Bytes("any") } }, Stop)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Assert.True(await call.ResponseStream.MoveNext(Stop));
        return call.ResponseStream.Current;
    }

    /// <summary>Returns the size of a snapshot.</summary>
    public async Task<int> SaveSnapshotAsync()
    {
        using var call = Maintenance.Snapshot(new(), cancellationToken: Stop);
        return await call.ResponseStream.ReadAllAsync(Stop).Select(chunk => chunk.Blob.Length).SumAsync(Stop);
    }

    /// <summary>Waits until the member serves an old state, or has decided to refuse it.</summary>
    public Task WaitUntilItGivesUpAsync() => Until.TrueAsync(
        "the member gives up", () => member.Process!.Output.Contains("has not caught up since its start", StringComparison.Ordinal));

    public void Dispose() => Channel.Dispose();
}
