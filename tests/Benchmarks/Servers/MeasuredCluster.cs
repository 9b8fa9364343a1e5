// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Google.Protobuf;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Benchmarks.Servers;

/// <summary>
/// A three-member cluster that runs one of the servers under test. Requests sent by this class are not part of the measured load.
/// </summary>
internal sealed class MeasuredCluster(ServerKind kind, DirectoryInfo data) : IAsyncDisposable
{
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(1);

    private readonly LocalCluster _cluster = new(kind.Program, size: 3, data.FullName);

    public ServerKind Kind => kind;

    public IReadOnlyList<LocalMember> Members => _cluster.Members;

    public void StartAll() => _cluster.StartAll();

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

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();
}
