// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Google.Protobuf;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Benchmarks.Servers;

/// <summary>
/// A cluster that runs one of the servers under test. Requests sent by this class are not part of the measured load.
/// </summary>
internal sealed class MeasuredCluster(ServerKind kind, DirectoryInfo data, int size = 3) : IAsyncDisposable
{
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(1);

    private readonly LocalCluster _cluster = new(kind.Program, size, data.FullName);

    public ServerKind Kind => kind;

    public IReadOnlyList<LocalMember> Members => _cluster.Members;

    public void StartAll() => _cluster.StartAll();

    public void StartUninitialized(LocalMember member) => _cluster.Start(member, "await");

    public void Restart(LocalMember member) => _cluster.Restart(member);

    /// <summary>Waits until any member acknowledges a write, and returns the elapsed time.</summary>
    public async Task<TimeSpan> WaitUntilWritableAsync()
    {
        var started = Stopwatch.GetTimestamp();
        await await Task.WhenAny(Members.Select(WaitUntilWritableAsync));
        return Stopwatch.GetElapsedTime(started);
    }

    public Task WaitUntilWritableAsync(LocalMember member) => LocalCluster.WaitUntilAsync($"member {member.Name} acknowledges a write", member, async () =>
    {
        await PutAsync(member, ProbeTimeout);
        return true;
    });

    /// <summary>Returns the leader. The ceiling (no-op) cluster has no leader, so its first member is returned instead.</summary>
    public async Task<LocalMember> GetLeaderAsync() => kind.IsDurable ? await _cluster.WaitForLeaderAsync() : Members[0];

    public async Task PutAsync(LocalMember member, TimeSpan timeout) => await new KV.KVClient(_cluster.GetChannel(member)).PutAsync(
        new PutRequest { Key = ByteString.CopyFromUtf8("probe"), Value = ByteString.CopyFromUtf8("probe") },
        deadline: DateTime.UtcNow + timeout);

    public async Task<ResponseHeader> GetHeaderAsync() =>
        (await new KV.KVClient(_cluster.GetChannel(Members[0])).RangeAsync(new() { Key = ByteString.CopyFromUtf8("probe") })).Header;

    /// <summary>Compacts the history and reclaims its disk space on all members.</summary>
    public async Task CompactAsync()
    {
        var header = await GetHeaderAsync();
        await new KV.KVClient(_cluster.GetChannel(Members[0])).CompactAsync(new() { Revision = header.Revision, Physical = true });
        foreach (var member in Members)
        {
            await new Maintenance.MaintenanceClient(_cluster.GetChannel(member)).DefragmentAsync(new());
        }
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();
}
