// SPDX-License-Identifier: Apache-2.0

using k8s.LeaderElection;
using KubeOps.Abstractions.Builder;
using KubeOps.Operator.LeaderElection;
using Microsoft.Extensions.Logging;

namespace Raft.Operator.Extensions.LeaderElection;

/// <summary>Identifies the leader election lease and the replica that competes for it.</summary>
/// <param name="Holder">Unique name of this replica. By default, KubeOps would use the machine name.</param>
internal sealed record LeaseIdentity(string Namespace, string Name, string Holder, bool CoversAllNamespaces = false);

/// <summary>Creates the elector that KubeOps runs, and connects it to <see cref="Leadership"/>.</summary>
internal sealed class LeaseElectorFactory(
    InstallationLock lease, OperatorSettings settings, Leadership leadership, ILogger<LeaseElectorFactory> logger)
    : ILeaderElectorFactory
{
    public LeaderElector CreateElector()
    {
        var elector = new LeaderElector(
            new LeaderElectionConfig(lease)
            {
                LeaseDuration = settings.LeaderElectionLeaseDuration,
                RenewDeadline = settings.LeaderElectionRenewDeadline,
                RetryPeriod = settings.LeaderElectionRetryPeriod,
            });
        elector.OnStartedLeading += () =>
        {
            logger.LogInformation("Acquired the lease as {Identity}", lease.Identity);
            leadership.Acquire();
        };
        elector.OnStoppedLeading += () =>
        {
            leadership.Lose();
            _ = ExitIfStillReconcilingAsync();
        };
        elector.OnNewLeader += leader =>
        {
            // The holder identity is empty after the leader has released the lease.
            if (leader.Length > 0)
                logger.LogInformation("The active operator is {Leader}", leader);
        };
        elector.OnError += error => logger.LogWarning("Failed to acquire or renew the lease: {Error}", error.Message);
        return elector;
    }

    /// <summary>
    /// Exits the process if a reconciliation is still running when the lost lease expires. Another replica can take over at that point, so
    /// a graceful shutdown would be unsafe.
    /// </summary>
    private async Task ExitIfStillReconcilingAsync()
    {
        try
        {
            await leadership.WaitUntilIdleAsync()
                .WaitAsync(settings.LeaderElectionLeaseDuration - settings.LeaderElectionRenewDeadline).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            logger.LogCritical("Exiting because a reconciliation is still running after the lease was lost");
            Environment.Exit(1);
        }
    }
}
