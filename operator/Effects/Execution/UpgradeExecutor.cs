// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Text.Json.Nodes;
using Raft.Operator.Api;
using Raft.Operator.Effects.Agents;
using Raft.Operator.Effects.Members;
using Raft.Operator.Planning;

namespace Raft.Operator.Effects.Execution;

/// <summary>Executes an <see cref="UpgradeStep"/>.</summary>
internal sealed class UpgradeExecutor(
    MemberClients clients, CanaryHashes hashes, VolumeWriter volumes, AgentWriter agents, AgentSettings settings)
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    public Task ExecuteAsync(RaftCluster cluster, UpgradeStep step, CancellationToken cancellationToken) => step switch
    {
        UpgradeStep.CreateUpgradeBackup when settings.Image is null => throw new StepRejectedException(
            "backups are disabled; set backups.enabled in the operator's chart, or remove spec.updates.backupStoreRef"),
        UpgradeStep.CreateUpgradeBackup create => agents.CreateAsync(create.Backup, cancellationToken),
        UpgradeStep.VerifyCanary verify => hashes.StartAsync(cluster, verify, cancellationToken),
        UpgradeStep.RecordVerdict record => volumes.AnnotateAsync(
            cluster, record.Volume.Name, record.Volume.Uid,
            new JsonObject { [Labels.Verification] = $"{record.Canary.Uid} {record.Verdict}" }, cancellationToken),
        UpgradeStep.RaiseClusterVersion raise => RaiseAsync(cluster, raise, cancellationToken),
        _ => throw new UnreachableException($"unknown step {step.GetType().Name}"),
    };

    private async Task RaiseAsync(RaftCluster cluster, UpgradeStep.RaiseClusterVersion step, CancellationToken cancellationToken)
    {
        var credentials = await clients.ReadCredentialsAsync(cluster, cancellationToken).ConfigureAwait(false);
        using var leader = MemberClients.CreateForPeerPort(cluster, step.Leader.Name, step.Leader.Ip!, credentials);
        var raised = await leader.Bootstrap.RaiseClusterVersionAsync(
            new(), deadline: DateTime.UtcNow + RequestTimeout, cancellationToken: cancellationToken).ConfigureAwait(false);
        if (raised.Version < step.Version)
            throw new StepRejectedException($"not all members have accepted cluster version {step.Version}");
    }
}
