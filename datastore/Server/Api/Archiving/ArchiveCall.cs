// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Protocol.V1;
using Raft.Server.Lifecycle.Running;
using Raft.Server.Limits.Pacing;

namespace Raft.Server.Api.Archiving;

/// <summary>An admitted call to the Archive service. The call is throttled, and is aborted if the client stops reading.</summary>
internal sealed class ArchiveCall : IDisposable
{
    /// <summary>
    /// How long a client may stop reading. This exceeds the period for which the agent retries an unavailable object store.
    /// </summary>
    private static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(20);

    private readonly StoreJob _job;
    private readonly CancellationTokenSource _stalled;
    private readonly CancellationTokenSource _expired;
    private readonly CancellationTokenSource _interrupted;
    private readonly CancellationTokenSource _ended;

    /// <param name="stopping">Ends the call between two messages, so that its client gets a status.</param>
    /// <param name="stopped">Ends it even within a message, which resets the stream.</param>
    public ArchiveCall(
        RunningMember member, TimeProvider time, CancellationToken canceled, CancellationToken stopping, CancellationToken stopped)
    {
        Member = member;
        _stalled = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        _expired = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        _interrupted = CancellationTokenSource.CreateLinkedTokenSource(canceled, stopped, _stalled.Token, _expired.Token);
        _ended = CancellationTokenSource.CreateLinkedTokenSource(_interrupted.Token, stopping);
        _job = member.Pace.BeginBackup(Ended);
    }

    public RunningMember Member { get; }

    public CancellationToken Ended => _ended.Token;

    public bool HasTimedOut => _stalled.IsCancellationRequested || _expired.IsCancellationRequested;

    public void ExpireAfter(TimeSpan duration) => _expired.CancelAfter(duration);

    public async Task SendAsync<T>(IServerStreamWriter<T> responses, T response)
    {
        _stalled.CancelAfter(StallTimeout);
        await responses.WriteAsync(response, _interrupted.Token);
        _stalled.CancelAfter(Timeout.InfiniteTimeSpan);
        Ended.ThrowIfCancellationRequested();
    }

    public Task PauseAfterSendingAsync(int bytes) => _job.YieldAfterSendingAsync(bytes);

    /// <summary>Computes hashes on a separate thread. The function must report each record that it reads.</summary>
    public Task<StateHashes> HashAsync(Func<Action<int>, StateHashes> hash) => _job.RunAsync(() => hash(_ => _job.Yield()));

    public void Dispose()
    {
        _ended.Dispose();
        _interrupted.Dispose();
        _expired.Dispose();
        _stalled.Dispose();
    }
}
