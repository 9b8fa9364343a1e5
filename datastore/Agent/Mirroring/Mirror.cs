// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Members;
using Raft.AgentApi;

namespace Raft.Agent.Mirroring;

/// <summary>Runs a <see cref="MirrorTask"/>: repeats <see cref="MirrorAttempt"/> with other members after each failure.</summary>
internal sealed class Mirror(MirrorTask task, Action<AgentStatus> report, ILogger logger)
{
    private static readonly TimeSpan RetryDelayMin = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan RetryDelayMax = TimeSpan.FromSeconds(10);

    private MirrorProgress _progress = new(MirrorState.Copying);
    private TimeSpan _retryDelay = RetryDelayMin;

    /// <summary>Runs until it is canceled, even after the cutover, so that the operator can read the final status.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        if (task.Source.Endpoints.Count == 0 || task.Target.Endpoints.Count == 0)
            throw new AgentException(AgentFailureReason.InvalidTask, "The source and the target each need at least one endpoint.");

        while (_progress.State != MirrorState.Completed)
        {
            // Choose the endpoints at random, so that retries eventually cover every pair of members.
            var (source, target) = (task.Source.Endpoints.Shuffle().First(), task.Target.Endpoints.Shuffle().First());
            try
            {
                using var sourceChannel = task.Source.Open(source, task.SourceUserDirectory);
                using var targetChannel = task.Target.Open(target);
                var attempt = new MirrorAttempt(
                    task, new(sourceChannel.CreateCallInvoker(), cancellationToken),
                    new(targetChannel.CreateCallInvoker(), cancellationToken), Report, logger);
                Report(await attempt.RunAsync(cancellationToken));
            }
            catch (Exception error) when (!cancellationToken.IsCancellationRequested)
            {
                var failure = error.ToFailure();
                failure = failure with { Message = $"Cannot mirror {source.Url} to {target.Url}. {failure.Message}" };
                logger.LogWarning("Mirroring failed; retrying in {Delay}: {Error}", _retryDelay, failure.Message);
                report(new() { Mirror = _progress, Failure = failure });
                await Task.Delay(_retryDelay, cancellationToken);
                _retryDelay = 2 * _retryDelay < RetryDelayMax ? 2 * _retryDelay : RetryDelayMax;
            }
        }

        logger.LogInformation("The cutover is complete");
        await Task.Delay(Timeout.Infinite, cancellationToken);
    }

    private void Report(MirrorProgress progress)
    {
        if (progress.AppliedRevision > _progress.AppliedRevision && _progress.State == MirrorState.Following)
            _retryDelay = RetryDelayMin;
        _progress = progress;
        report(new() { Mirror = progress });
    }
}
