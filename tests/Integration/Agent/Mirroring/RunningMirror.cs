// SPDX-License-Identifier: Apache-2.0

using Microsoft.Extensions.Logging.Abstractions;
using Raft.AgentApi;

namespace Raft.Agent.Tests.Mirroring;

/// <summary>A mirror in the test process. Disposing it cancels its calls without any cleanup, like a crash.</summary>
internal sealed class RunningMirror : IAsyncDisposable
{
    private readonly TaskRunner _runner = new(NullLogger.Instance);
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _run;

    public RunningMirror(MirrorTask task) => _run = _runner.RunAsync(AgentProtocol.DecodeTask(AgentProtocol.Encode(task)), _stop.Token);

    public static async Task<MirrorProgress> CompleteAsync(MirrorTask task)
    {
        await using var mirror = new RunningMirror(task);
        return await mirror.WaitAsync(status => status.Mirror?.State == MirrorState.Completed);
    }

    public static async Task ExpectFailureAsync(MirrorTask task, string message)
    {
        await using var mirror = new RunningMirror(task);
        await mirror.WaitAsync(status => status.Failure?.Message.Contains(message, StringComparison.Ordinal) == true);
    }

    public Task<MirrorProgress> WaitForRevisionAsync(long revision) => WaitAsync(status => status.Mirror?.AppliedRevision >= revision);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _run;
        _stop.Dispose();
    }

    private async Task<MirrorProgress> WaitAsync(Func<AgentStatus, bool> isReached)
    {
        await Until.NoProblemAsync(
            "the mirror", TimeSpan.FromMinutes(2), _ => Task.FromResult(isReached(_runner.Status) ? null : _runner.Status.ToString()));
        return _runner.Status.Mirror!;
    }
}
