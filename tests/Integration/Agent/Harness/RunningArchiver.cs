// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;

namespace Raft.Agent.Tests.Harness;

/// <summary>An archiver in the test process. Disposing it shuts it down gracefully.</summary>
internal sealed class RunningArchiver : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly TaskRunner _runner;
    private readonly Task<AgentResult> _running;

    public RunningArchiver(TaskRunner runner, ArchiveTask task) => (_runner, _running) = (runner, runner.RunAsync(task, _stop.Token));

    public AgentStatus Status => _runner.Status;

    public Task WaitForIndexAsync(ulong index) => WaitUntilAsync($"index {index} is archived", progress => progress.Index >= (long)index);

    public Task WaitForStateAsync(ArchiverState state) => WaitUntilAsync($"the state is {state}", progress => progress.State == state);

    public Task WaitUntilAsync(string condition, Func<ArchiveProgress, bool> isTrue) => Until.TrueAsync(condition, () =>
    {
        Assert.False(_running.IsCompleted, "The archiver has stopped.");
        return Status.Archive is { } progress && isTrue(progress);
    });

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        Assert.Null((await _running).Failure);
        _stop.Dispose();
    }
}
