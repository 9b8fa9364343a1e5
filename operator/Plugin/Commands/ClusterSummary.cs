// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Autorest;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Effects.Observation;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Plugin.Runtime;

namespace Raft.Operator.Plugin.Commands;

/// <param name="Lag">The number of log entries that another member has applied, but this one has not.</param>
internal sealed record MemberSummary(
    string Name, string? Role, string? Health, string? Node, string? Version, ulong? Lag, long? StoreBytes, long? QuotaBytes,
    string? Ailment);

internal sealed record ProblemSummary(string Reason, string? Message, string Remedy);

/// <summary>The result of <c>status</c>: the operator's report, and the current figures of the members.</summary>
/// <param name="Notice">Why figures are missing.</param>
internal sealed record ClusterSummary(
    string Name, string Namespace, string? Phase, string? Activity, int Tolerance, bool? AuthEnabled, DateTime? LastVerifiedBackup,
    RecoverableRangeStatus? Recoverable, List<MemberSummary> Members, List<ProblemSummary> Problems, string? Notice)
{
    private static readonly Dictionary<(string Type, string Status), string> Remedies = new()
    {
        [(ConditionTypes.Available, "False")] = "get a majority of the pods running; `kubectl describe pods` shows what they lack",
        [(ConditionTypes.Degraded, "True")] = "the operator repairs members; if one stays unhealthy, use `kubectl raft replace`",
        [(ConditionTypes.QuorumLost, "True")] = "bring the members back; if they are gone for good, use `kubectl raft recover`",
        [(ConditionTypes.RecoveryProposed, "True")] = "review and approve it with `kubectl raft recover`",
        [(ConditionTypes.BootstrapFailed, "True")] = "correct spec.bootstrap or the store",
        [(ConditionTypes.NoSpace, "True")] = "compact the history, delete keys, or raise the size that the message names",
        [(ConditionTypes.VolumeAtRisk, "True")] = "increase spec.storage.size; the operator then expands the volumes",
        [(ConditionTypes.NearQuota, "True")] = "set spec.compaction, delete keys, or raise spec.serverOptions.quotaBackendBytes",
        [(ConditionTypes.SpecValid, "False")] = "correct the spec",
        [(ConditionTypes.ObjectsOwned, "False")] = $"delete the object, or annotate it with {Labels.AdoptBy}",
        [(ConditionTypes.StorageResized, "False")] = "check that the storage class can expand volumes",
        [(ConditionTypes.UpgradeBlocked, "True")] = "follow the message, or set the previous spec.version again",
        [(ConditionTypes.QuorumAtRisk, "True")] = "add nodes, and set spec.placement.rebalance or requireSpread",
        [(ConditionTypes.StepFailing, "True")] = "remove the cause; the operator then repeats the step",
        [(ConditionTypes.EarlierBackups, "True")] = "if you need that data, create a RaftCluster with spec.bootstrap.backup",
        [(BackupConditionTypes.BackedUp, "False")] = "find the cause with `kubectl raft backups`, then use `kubectl raft backup`",
        [(BackupConditionTypes.Archiving, "False")] = "find the cause with `kubectl describe raftbackupschedules`",
    };

    private const string SickMemberRemedy =
        "check the disk and the network of that member's node; to move the member to a new volume, use `kubectl raft replace`";

    public static async Task<ClusterSummary> ReadAsync(Invocation call, RaftCluster cluster)
    {
        var status = cluster.Status ?? new();
        var members = status.Members ?? [];
        var probes = await Task.WhenAll(members.Select(async member =>
            member.Health == "Unknown" ? default : await ProbeAsync(call, cluster, member.Name)));
        var latest = probes.Max(probe => probe.Report?.AppliedIndex);
        var rows = members.Zip(probes, (member, probe) => new MemberSummary(
            member.Name, member.Role, member.Health, member.Node, ImageName.VersionOf(member.Image) ?? member.Version,
            latest - probe.Report?.AppliedIndex, probe.Report?.StoreBytes, probe.Report?.QuotaBytes, member.Ailment));
        var voters = members.Count(member => member is { Id: not null, Learner: not true });
        List<ProblemSummary> problems =
        [
            .. FindProblems(cluster, status),
            .. await FindUnreadyAsync<RaftUser>(call, cluster, user => (user.Spec, user.Status)),
            .. await FindUnreadyAsync<RaftRole>(call, cluster, role => (role.Spec, role.Status)),
        ];
        return new(
            cluster.Name(), cluster.Namespace(), status.Phase,
            Invocation.Condition(cluster, ConditionTypes.Progressing) is { Status: true } step ? step.Message : null,
            (status.ReadyReplicas ?? 0) - Consensus.Quorum.Size(voters), status.Access?.AuthEnabled, status.Backup?.LastVerifiedAt,
            status.Backup?.Recoverable, [.. rows], problems,
            probes.Select(probe => probe.Failure).FirstOrDefault(failure => failure is not null));
    }

    private static IEnumerable<ProblemSummary> FindProblems(RaftCluster cluster, RaftClusterStatus status)
    {
        if (status.ObservedGeneration != cluster.Generation())
            yield return new("NotObserved", "the operator has not seen the latest spec", "if this persists, check that it is running");
        if (status.Access?.Problem is { } problem)
            yield return new("AccessNotApplied", problem, "remove the cause; the operator then tries again");
        foreach (var condition in status.Conditions ?? [])
        {
            var isStarting = status.Phase == Phases.Creating && condition.Type is ConditionTypes.Available or ConditionTypes.Degraded;
            if (!isStarting && Remedies.TryGetValue((condition.Type, condition.Status), out var remedy))
                yield return new(
                    condition.Reason ?? condition.Type, condition.Message, condition.Reason == "MemberSick" ? SickMemberRemedy : remedy);
        }
    }

    private static async Task<IEnumerable<ProblemSummary>> FindUnreadyAsync<T>(
        Invocation call, RaftCluster cluster, Func<T, (RaftRoleSpec Spec, RaftRoleStatus? Status)> read)
        where T : IKubernetesObject<V1ObjectMeta>
    {
        try
        {
            return
                from resource in cluster.Status?.Access is null ? [] : await call.Api.ListAsync<T>()
                where read(resource).Spec.ClusterRef.Name == cluster.Name()
                from ready in read(resource).Status?.Conditions ?? []
                where ready.Status == "False"
                select new ProblemSummary(ready.Reason ?? "", ready.Message, $"follow this message for {resource.Kind} {resource.Name()}");
        }
        catch (HttpOperationException error) when (error.Response.StatusCode == System.Net.HttpStatusCode.Forbidden)
        {
            return []; // the caller may see the cluster, but not its users
        }
    }

    private static async Task<(MemberReport? Report, string? Failure)> ProbeAsync(Invocation call, RaftCluster cluster, string pod)
    {
        var timeout = TimeSpan.FromSeconds(5);
        try
        {
            using var tunnel = await MemberTunnel.OpenAsync(call, cluster, pod).WaitAsync(timeout, call.Stop);
            var probe = await MemberProber.ProbeAsync(tunnel.Client, new(null, DateTime.UtcNow + timeout, call.Stop));
            return ((probe as MemberProbe.Initialized)?.Status, null);
        }
        catch (Exception error) when (!call.Stop.IsCancellationRequested)
        {
            return (null, $"the lag and size of {pod} are unknown: {PluginException.Describe(error)}");
        }
    }
}
