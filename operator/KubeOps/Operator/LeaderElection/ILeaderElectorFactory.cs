// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.LeaderElection;
using k8s.LeaderElection.ResourceLock;
using KubeOps.Abstractions.Builder;

namespace KubeOps.Operator.LeaderElection;

public interface ILeaderElectorFactory
{
    LeaderElector CreateElector();
}

/// <summary>Creates the default elector, which uses the machine name as the lease holder identity.</summary>
internal sealed class KubernetesLeaderElectorFactory(
    IKubernetes kubernetes, KubernetesClientConfiguration configuration, OperatorSettings settings) : ILeaderElectorFactory
{
    public LeaderElector CreateElector() => new(
        new LeaderElectionConfig(new LeaseLock(
            kubernetes, configuration.Namespace ?? "default", $"{settings.Name}-leader", Environment.MachineName))
        {
            LeaseDuration = settings.LeaderElectionLeaseDuration,
            RenewDeadline = settings.LeaderElectionRenewDeadline,
            RetryPeriod = settings.LeaderElectionRetryPeriod,
        });
}
