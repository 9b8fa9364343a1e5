// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Server.Tests.Backups;

/// <summary>A client for one member that makes the same calls as the backup agent and the operator.</summary>
internal sealed class BackupClient(LocalMember member) : IDisposable
{
    private readonly GrpcChannel _client = Connect(member.ClientUrl);
    private readonly GrpcChannel _peer = Connect(member.PeerUrl);

    public static bool IsFullSize => Environment.GetEnvironmentVariable("LONG") == "1";

    public static DateTime Deadline => DateTime.UtcNow.AddMinutes(3);

    public KV.KVClient Kv => new(_client);

    public Lease.LeaseClient Leases => new(_client);

    public Sessions.SessionsClient Sessions => new(_client);

    public Cluster.ClusterClient Cluster => new(_client);

    public Maintenance.MaintenanceClient Maintenance => new(_client);

    public Watch.WatchClient Watches => new(_client);

    public Archive.ArchiveClient Archive => new(_client);

    public Bootstrap.BootstrapClient Bootstrap => new(_peer);

    public static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    public static async Task<RpcException> AssertFailsAsync(StatusCode code, Task call)
    {
        var error = await Assert.ThrowsAsync<RpcException>(() => call);
        Assert.True(error.StatusCode == code, $"expected {code}, got {error.Status}");
        return error;
    }

    /// <summary>Writes an incompressible value and returns the revision.</summary>
    public async Task<long> PutAsync(string key, int valueBytes = 8)
    {
        var value = new byte[valueBytes];
        Random.Shared.NextBytes(value);
        var response = await Kv.PutAsync(new() { Key = Bytes(key), Value = ByteString.CopyFrom(value) }, deadline: Deadline);
        return response.Header.Revision;
    }

    /// <summary>Returns all keys with their last revisions.</summary>
    public async Task<Dictionary<string, long>> ListAsync() =>
        (await Kv.RangeAsync(new() { Key = Bytes("\0"), RangeEnd = Bytes("\0"), KeysOnly = true })).Kvs
            .ToDictionary(pair => pair.Key.ToStringUtf8(), pair => pair.ModRevision);

    public async Task<WatchStatusResponse> GetStatusAsync()
    {
        using var call = new MemberStatus.MemberStatusClient(_client).Watch(new() { Once = true }, deadline: Deadline);
        return await call.ResponseStream.ReadAllAsync().SingleAsync();
    }

    public Task WaitForStatusAsync(string condition, Func<WatchStatusResponse, bool> isTrue) =>
        LocalCluster.WaitUntilAsync(condition, member, async () => isTrue(await GetStatusAsync()));

    public Task WaitUntilListeningAsync() => LocalCluster.WaitUntilAsync(
        "the member listens", member, async () => (await Bootstrap.IdentityAsync(new())).Equals((await GetStatusAsync()).Identity));

    public async Task<SavedSnapshot> SnapshotAsync()
    {
        using var call = Archive.Snapshot(new(), deadline: Deadline);
        var parts = await call.ResponseStream.ReadAllAsync().ToListAsync();
        return new(parts[0].Description, [.. parts.SelectMany(part => part.Chunk)], parts[^1].Hashes);
    }

    /// <summary>Returns the entries after an index, including all writes that have been acknowledged.</summary>
    public async Task<List<RaftEntry>> ReadLogAsync(ulong after)
    {
        using var call = Archive.Follow(new() { StartIndex = after + 1 }, deadline: Deadline);
        var entries = new List<RaftEntry>();
        do
        {
            Assert.True(await call.ResponseStream.MoveNext());
            entries.AddRange(call.ResponseStream.Current.Entries);
        }
        while (call.ResponseStream.Current.CompleteUnixMs == 0);
        return entries;
    }

    public async Task<AsyncClientStreamingCall<InitializeFromRequest, InitializeFromResponse>> BeginRestoreAsync(
        IEnumerable<InitializeFromRequest> requests)
    {
        var call = Bootstrap.InitializeFrom(deadline: Deadline);
        try
        {
            foreach (var request in requests)
                await call.RequestStream.WriteAsync(request);
        }
        catch (Exception error) when (error is RpcException or InvalidOperationException or IOException)
        {
            // The member has responded early. The response contains the result.
        }

        return call;
    }

    public async Task<InitializeFromResponse> RestoreAsync(IEnumerable<InitializeFromRequest> requests)
    {
        using var call = await BeginRestoreAsync(requests);
        await call.RequestStream.CompleteAsync();
        return await call;
    }

    public void Dispose()
    {
        _client.Dispose();
        _peer.Dispose();
    }

    private static GrpcChannel Connect(string url) => GrpcChannel.ForAddress(
        url, new() { InitialReconnectBackoff = TimeSpan.FromMilliseconds(20), MaxReconnectBackoff = TimeSpan.FromMilliseconds(50) });
}

internal sealed record SavedSnapshot(SnapshotDescription Description, byte[] Content, StateHashes Hashes)
{
    public ulong LogIndex => Description.Position.LogIndex;
}
