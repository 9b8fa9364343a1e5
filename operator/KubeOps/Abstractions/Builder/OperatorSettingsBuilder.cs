// SPDX-License-Identifier: Apache-2.0

namespace KubeOps.Abstractions.Builder;

public sealed class OperatorSettingsBuilder
{
    public string Name { get; set; } = "kubernetesoperator";

    public string? Namespace { get; set; }

    public LeaderElectionType LeaderElectionType { get; set; }

    public TimeSpan LeaderElectionLeaseDuration { get; set; } = TimeSpan.FromSeconds(15);

    public TimeSpan LeaderElectionRenewDeadline { get; set; } = TimeSpan.FromSeconds(10);

    public TimeSpan LeaderElectionRetryPeriod { get; set; } = TimeSpan.FromSeconds(2);

    public ReconcileStrategy ReconcileStrategy { get; set; }

    public bool AutoAttachFinalizers { get; set; } = true;

    public bool AutoDetachFinalizers { get; set; } = true;

    public ParallelReconciliationSettingsBuilder ParallelReconciliation { get; } = new();

    public OperatorSettings Build()
    {
        // A holder that cannot renew the lease must stop reconciling before another replica can acquire the lease.
        if (LeaderElectionRetryPeriod >= LeaderElectionRenewDeadline || LeaderElectionRenewDeadline >= LeaderElectionLeaseDuration)
        {
            throw new InvalidOperationException(
                "LeaderElectionRetryPeriod must be shorter than LeaderElectionRenewDeadline, "
                + "which must be shorter than LeaderElectionLeaseDuration");
        }

        return new OperatorSettings
        {
            Name = Name,
            Namespace = Namespace,
            LeaderElectionType = LeaderElectionType,
            LeaderElectionLeaseDuration = LeaderElectionLeaseDuration,
            LeaderElectionRenewDeadline = LeaderElectionRenewDeadline,
            LeaderElectionRetryPeriod = LeaderElectionRetryPeriod,
            ReconcileStrategy = ReconcileStrategy,
            AutoAttachFinalizers = AutoAttachFinalizers,
            AutoDetachFinalizers = AutoDetachFinalizers,
            ParallelReconciliation = ParallelReconciliation.Build(),
        };
    }
}
