// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Members;
using Raft.AgentApi;
using Raft.Client;

namespace Raft.Agent.Mirroring;

/// <summary>Runs a <see cref="MirrorTask"/>: repeats <see cref="MirrorAttempt"/> with other members after each failure.</summary>
internal sealed class Mirror(MirrorTask task, Action<AgentStatus> report, ILogger logger)
{
    private static readonly TimeSpan RetryDelayMax = TimeSpan.FromSeconds(10);

    private MirrorProgress _progress = new(MirrorState.Copying);

    /// <summary>Runs until it is canceled, even after the cutover, so that the operator can read the final status.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        if (task.Source.Endpoints.Count == 0 || task.Target.Endpoints.Count == 0)
            throw new AgentException(AgentFailureReason.InvalidTask, "The source and the target each need at least one endpoint.");

        using var source = task.Source.OpenAll(task.SourceUserDirectory);
        using var target = task.Target.OpenAll();
        var route = "";
        var retry = new Retry { Applies = static _ => true, DelayMax = RetryDelayMax, OnFailure = error => ReportFailure(route, error) };
        Report(await retry.RunAsync(AttemptAsync, cancellationToken));
        logger.LogInformation("The cutover is complete");
        await Task.Delay(Timeout.Infinite, cancellationToken);

        Task<MirrorProgress> AttemptAsync()
        {
            route = $"{source.CurrentMember.Url} to {target.CurrentMember.Url}";
            return new MirrorAttempt(task, source, new(source, cancellationToken), new(target, cancellationToken), Report, logger)
                .RunAsync(cancellationToken);
        }
    }

    private void Report(MirrorProgress progress) => report(new() { Mirror = _progress = progress });

    private void ReportFailure(string route, Exception error)
    {
        var failure = error.ToFailure();
        failure = failure with { Message = $"Cannot mirror {route}. {failure.Message}" };
        logger.LogWarning("Mirroring failed, and is tried again: {Error}", failure.Message);
        report(new() { Mirror = _progress, Failure = failure });
    }
}
