// SPDX-License-Identifier: Apache-2.0

using KubeOps.Abstractions.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace KubeOps.Operator.LeaderElection;

/// <summary>Ensures that at most one replica reconciles at a time: the one that holds the lease.</summary>
internal sealed class LeaderElectionLoop(OperatorSettings settings, IServiceProvider services, ILogger<LeaderElectionLoop> logger)
{
    /// <summary>
    /// Runs <paramref name="work"/> whenever this replica holds the lease. The work is canceled as soon as the lease cannot be renewed,
    /// before another replica can take over.
    /// </summary>
    public async Task RunAsync(Func<CancellationToken, Task> work, CancellationToken cancellationToken)
    {
        if (settings.LeaderElectionType == LeaderElectionType.None)
        {
            await work(cancellationToken).ConfigureAwait(false);
            return;
        }

        while (!cancellationToken.IsCancellationRequested)
            await LeadOnceAsync(work, cancellationToken).ConfigureAwait(false);
    }

    private async Task LeadOnceAsync(Func<CancellationToken, Task> work, CancellationToken cancellationToken)
    {
        using var leading = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        using var electing = new CancellationTokenSource();
        using var elector = services.GetRequiredService<ILeaderElectorFactory>().CreateElector();
        var working = Task.CompletedTask;
        elector.OnStartedLeading += () => working = Task.Run(() => work(leading.Token), CancellationToken.None);

        // On shutdown, keep renewing the lease until the work has stopped, so that no other replica takes over too early.
        var election = elector.RunUntilLeadershipLostAsync(electing.Token);
        try
        {
            await election.WaitAsync(cancellationToken).ConfigureAwait(false);
            logger.LogWarning("Lost the lease; stopping all reconciliations");
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
        }
        catch (Exception error) when (working.IsCompleted)
        {
            // The client library retries lease renewal, but gives up on acquiring the lease after one connection failure, so retry here.
            logger.LogWarning(
                "Failed to acquire the lease; retrying in {Delay}: {Error}", settings.LeaderElectionRetryPeriod, error.Message);
            await Task.Delay(settings.LeaderElectionRetryPeriod, cancellationToken).ConfigureAwait(false);
            return;
        }

        await leading.CancelAsync().ConfigureAwait(false);
        await working.ConfigureAwait(false);
        await electing.CancelAsync().ConfigureAwait(false);
        await election.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
