// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Text.Json.Nodes;
using Grpc.Core;
using Raft.Operator.Api;
using Raft.Operator.Effects.Agents;
using Raft.Operator.Effects.Members;
using Raft.Operator.Planning;
using Raft.Protocol.Etcd;

namespace Raft.Operator.Effects.Execution;

/// <summary>Executes an <see cref="UpgradeStep"/>.</summary>
internal sealed class UpgradeExecutor(MemberClients clients, VolumeWriter volumes, AgentWriter agents, AgentSettings settings)
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    public Task ExecuteAsync(RaftCluster cluster, UpgradeStep step, CancellationToken cancellationToken) => step switch
    {
        UpgradeStep.CreateUpgradeBackup when settings.Image is null => throw new StepRejectedException(
            "backups are disabled; set backups.enabled in the operator's chart, or remove spec.updates.backupStoreRef"),
        UpgradeStep.CreateUpgradeBackup create => agents.CreateAsync(create.Backup, cancellationToken),
        UpgradeStep.VerifyCanary verify => VerifyAsync(cluster, verify, cancellationToken),
        UpgradeStep.RaiseClusterVersion raise => RaiseAsync(cluster, raise, cancellationToken),
        _ => throw new UnreachableException($"unknown step {step.GetType().Name}"),
    };

    /// <summary>Compares the data of the first member with that of the others, at one revision, while writes continue.</summary>
    private static async Task<CanaryVerdict> CompareAsync(
        IReadOnlyList<MemberClient> members, TimeSpan hashTimeout, CancellationToken cancellationToken)
    {
        var statuses = await Task.WhenAll(members.Select(member =>
            member.Maintenance.StatusAsync(new(), Within(RequestTimeout, cancellationToken)).ResponseAsync)).ConfigureAwait(false);
        var revision = statuses.Max(status => status.Header.Revision);
        var results = await Task.WhenAll(members.Select(member => HashAsync(member, revision, hashTimeout, cancellationToken)))
            .ConfigureAwait(false);
        if (results.OfType<HashKVResponse>().DistinctBy(result => result.CompactRevision).Count() > 1)
            throw new StepRejectedException("the hashes are not comparable, because the members are compacted at different revisions");

        var others = results.Skip(1).Select(result => result?.Hash).ToList();
        return others.TrueForAll(hash => hash == results[0]?.Hash) ? CanaryVerdict.Agrees
            : others.Count > 1 && others.Distinct().Count() == 1 ? CanaryVerdict.Outvoted
            : CanaryVerdict.Differs;
    }

    /// <summary>Returns null if the member lacks the revision even after it has caught up.</summary>
    private static async Task<HashKVResponse?> HashAsync(
        MemberClient member, long revision, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var options = Within(RequestTimeout, cancellationToken);
        await member.Cluster.MemberListAsync(new() { Linearizable = true }, options).ConfigureAwait(false);
        var status = await member.Maintenance.StatusAsync(new(), options).ConfigureAwait(false);
        return status.Header.Revision < revision
            ? null
            : await member.Maintenance.HashKVAsync(new() { Revision = revision }, Within(timeout, cancellationToken))
                .ConfigureAwait(false);
    }

    private static CallOptions Within(TimeSpan timeout, CancellationToken cancellationToken) =>
        new(deadline: DateTime.UtcNow + timeout, cancellationToken: cancellationToken);

    private async Task VerifyAsync(RaftCluster cluster, UpgradeStep.VerifyCanary step, CancellationToken cancellationToken)
    {
        var credentials = await clients.ReadCredentialsAsync(cluster, cancellationToken).ConfigureAwait(false);
        var verdict = await CompareAsync(
            [.. step.Others.Prepend(step.Canary).Select(pod => clients.GetOrCreate(cluster, pod.Name, pod.Ip!, credentials))],
            step.HashTimeout, cancellationToken).ConfigureAwait(false);
        var annotation = new JsonObject { [Labels.Verification] = $"{step.Canary.Uid} {verdict}" };
        await volumes.AnnotateAsync(cluster, step.Volume.Name, step.Volume.Uid, annotation, cancellationToken).ConfigureAwait(false);
    }

    private async Task RaiseAsync(RaftCluster cluster, UpgradeStep.RaiseClusterVersion step, CancellationToken cancellationToken)
    {
        var credentials = await clients.ReadCredentialsAsync(cluster, cancellationToken).ConfigureAwait(false);
        using var leader = MemberClients.CreateForPeerPort(cluster, step.Leader.Name, step.Leader.Ip!, credentials);
        var raised = await leader.Bootstrap.RaiseClusterVersionAsync(new(), Within(RequestTimeout, cancellationToken))
            .ConfigureAwait(false);
        if (raised.Version < step.Version)
            throw new StepRejectedException($"not all members have accepted cluster version {step.Version}");
    }
}
