// SPDX-License-Identifier: Apache-2.0

namespace Raft.Agent.Following;

internal static class Together
{
    /// <summary>
    /// Runs a task, and others in its background. Its end stops the others, and so does a failure of any of them, which becomes the
    /// result. So no task ends unnoticed, and none is left running.
    /// </summary>
    public static async Task RunAsync(
        Func<CancellationToken, Task> main, IEnumerable<Func<CancellationToken, Task>> background, CancellationToken stop)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        List<Task> tasks = [.. background.Prepend(main).Select(run => Task.Run(() => run(ended.Token), CancellationToken.None))];
        try
        {
            await await Task.WhenEach(tasks).FirstAsync(task => task == tasks[0] || !task.IsCompletedSuccessfully, CancellationToken.None);
        }
        finally
        {
            await ended.CancelAsync();
            await Task.WhenAll(tasks).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
