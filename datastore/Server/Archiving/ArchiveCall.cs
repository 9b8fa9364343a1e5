// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Protocol.V1;
using Raft.Server.Lifecycle;

namespace Raft.Server.Archiving;

/// <summary>An admitted call to the Archive service. The call is throttled, and is aborted if the client stops reading.</summary>
internal sealed class ArchiveCall : IDisposable
{
    private const int BytesBetweenPauses = 512 * 1024;

    /// <summary>
    /// How long a client may stop reading. This exceeds the period for which the agent retries an unavailable object store.
    /// </summary>
    private static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(20);

    private readonly TimeProvider _time;
    private readonly BackupPacer _pacer;
    private readonly CancellationTokenSource _stalled;
    private readonly CancellationTokenSource _expired;
    private readonly CancellationTokenSource _ended;
    private long _unpacedBytes;

    public ArchiveCall(RunningMember member, TimeProvider time, CancellationToken canceled, CancellationToken stopping)
    {
        (Member, _time) = (member, time);
        _pacer = new BackupPacer(GetLoad, Environment.ProcessorCount, time);
        _stalled = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        _expired = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        _ended = CancellationTokenSource.CreateLinkedTokenSource(canceled, stopping, _stalled.Token, _expired.Token);
    }

    public RunningMember Member { get; }

    public CancellationToken Ended => _ended.Token;

    public bool HasTimedOut => _stalled.IsCancellationRequested || _expired.IsCancellationRequested;

    public void ExpireAfter(TimeSpan duration) => _expired.CancelAfter(duration);

    public async Task SendAsync<T>(IServerStreamWriter<T> responses, T response)
    {
        _stalled.CancelAfter(StallTimeout);
        await responses.WriteAsync(response, Ended);
        _stalled.CancelAfter(Timeout.InfiniteTimeSpan);
        Ended.ThrowIfCancellationRequested();
    }

    public Task PauseAfterSendingAsync(int bytes) =>
        IsPauseDue(bytes) ? Task.Delay(_pacer.GetPauseAfterSending(BytesBetweenPauses), _time, Ended) : Task.CompletedTask;

    /// <summary>Computes hashes on a separate thread. The function must report the size of each record that it reads.</summary>
    public Task<StateHashes> HashAsync(Func<Action<int>, StateHashes> hash)
    {
        var resumed = _time.GetTimestamp();
        return Task.Factory.StartNew(() => hash(Pause), Ended, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        void Pause(int bytes)
        {
            if (IsPauseDue(bytes))
            {
                Ended.WaitHandle.WaitOne(_pacer.GetPauseAfterHashing(_time.GetElapsedTime(resumed)));
                Ended.ThrowIfCancellationRequested();
                resumed = _time.GetTimestamp();
            }
        }
    }

    public void Dispose()
    {
        _ended.Dispose();
        _expired.Dispose();
        _stalled.Dispose();
    }

    private bool IsPauseDue(int bytes)
    {
        (var pauses, _unpacedBytes) = Math.DivRem(_unpacedBytes + bytes, BytesBetweenPauses);
        return pauses > 0;
    }

    private (long Requests, bool IsUnderLoad) GetLoad() =>
        ((long)Member.Node.Status.Consensus.Applied.Value + Member.Node.Store.Operations.Ranges, !Member.Node.IsLightlyLoaded);
}
