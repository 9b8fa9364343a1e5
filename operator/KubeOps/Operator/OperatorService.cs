// SPDX-License-Identifier: Apache-2.0

using KubeOps.Operator.LeaderElection;
using KubeOps.Operator.Watching;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace KubeOps.Operator;

/// <summary>The operator's hosted service, which reconciles entities while this replica holds the lease.</summary>
internal sealed class OperatorService(
    IEnumerable<IEntityPipeline> pipelines,
    LeaderElectionLoop leaderElection,
    IHostApplicationLifetime lifetime,
    ILogger<OperatorService> logger) : BackgroundService
{
    private readonly IReadOnlyList<IEntityPipeline> _pipelines = [.. pipelines];

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await leaderElection.RunAsync(
                leading => Task.WhenAll(_pipelines.Select(pipeline => pipeline.RunAsync(leading))), stoppingToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
        }
        catch (Exception error)
        {
            logger.LogCritical(error, "Stopping the operator after an unrecoverable error");
            Environment.ExitCode = 1;
            lifetime.StopApplication();
        }
    }
}
