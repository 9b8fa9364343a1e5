// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;
using Raft.Robustness.Tests.Testbed;

namespace Raft.Robustness.Tests.Checks;

/// <summary>Checks that a member's first watch and first serializable read are not older than its start.</summary>
internal sealed class StartCheck : IAsyncDisposable
{
    /// <summary>From then on, a stuck member may serve older reads, but still no watch.</summary>
    private static readonly TimeSpan StuckDelay = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(20);
    private static readonly ByteString Key = ByteString.CopyFromUtf8("any");

    private readonly IReadOnlyList<TestbedMember> _members;
    private readonly Func<long> _getCommittedRevision;
    private readonly Action<string> _reportViolation;
    private readonly ConcurrentQueue<Task> _checks = [];
    private readonly CancellationTokenSource _stopping = new();
    private int _answers;

    /// <param name="getCommittedRevision">Returns a revision that clients have seen.</param>
    public StartCheck(IReadOnlyList<TestbedMember> members, Func<long> getCommittedRevision, Action<string> reportViolation)
    {
        (_members, _getCommittedRevision, _reportViolation) = (members, getCommittedRevision, reportViolation);
        foreach (var member in members)
            member.Starting += Begin;
    }

    public override string ToString() => $"{_answers} first answers of starting members";

    public async ValueTask DisposeAsync()
    {
        foreach (var member in _members)
            member.Starting -= Begin;
        await _stopping.CancelAsync();
        await Task.WhenAll(_checks);
        _stopping.Dispose();
    }

    private static async Task<long> ReadAsync(GrpcChannel channel, CancellationToken stop)
    {
        var response = await new KV.KVClient(channel).RangeAsync(new() { Key = Key, Serializable = true }, cancellationToken: stop);
        return response.Header.Revision;
    }

    private static async Task<long> WatchAsync(GrpcChannel channel, CancellationToken stop)
    {
        using var call = new Watch.WatchClient(channel).Watch(cancellationToken: stop);
        await call.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Key } }, stop);
        return await call.ResponseStream.MoveNext(stop)
            ? call.ResponseStream.Current.Header.Revision
            : throw new RpcException(new(StatusCode.Unavailable, "the stream has ended"));
    }

    private void Begin(TestbedMember member)
    {
        var committed = _getCommittedRevision();
        var sinceStart = Stopwatch.StartNew();
        _checks.Enqueue(Task.Run(async () =>
        {
            if (await AskAsync(member, WatchAsync) is { } revision && revision < committed)
                _reportViolation($"{member.Name} started after revision {committed}, but its first watch began at {revision}");
        }));
        _checks.Enqueue(Task.Run(async () =>
        {
            if (await AskAsync(member, ReadAsync) is { } revision && revision < committed && sinceStart.Elapsed < StuckDelay)
                _reportViolation($"{member.Name} started after revision {committed}, but its first serializable read had {revision}");
        }));
    }

    /// <summary>Returns the revision of the first answer, or null if there was none during the round.</summary>
    private async Task<long?> AskAsync(TestbedMember member, Func<GrpcChannel, CancellationToken, Task<long>> ask)
    {
        while (!_stopping.IsCancellationRequested)
        {
            // A channel that has failed would back off, and miss the first moments.
            using var channel = member.Connect(TestbedAccess.Administrator);
            try
            {
                var revision = await ask(channel, _stopping.Token);
                Interlocked.Increment(ref _answers);
                return revision;
            }
            catch (Exception error) when (error is RpcException or OperationCanceledException or IOException)
            {
                await Task.Delay(RetryDelay);
            }
        }

        return null;
    }
}
