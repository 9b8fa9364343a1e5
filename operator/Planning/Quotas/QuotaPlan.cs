// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Planning.Quotas;

/// <summary>Turns the RaftQuotas of one cluster into changes of its quotas, and into their statuses.</summary>
internal sealed class QuotaPlan
{
    private readonly Dictionary<string, RaftQuota> _owners = [];
    private readonly Dictionary<RaftQuota, Finding> _problems = [];

    public QuotaPlan(IEnumerable<RaftQuota> quotas)
    {
        foreach (var quota in quotas.OrderBy(one => one.CreationTimestamp()).ThenBy(one => one.Name(), StringComparer.Ordinal))
        {
            if (!_owners.TryAdd(quota.Spec.Prefix, quota))
                _problems[quota] = new(false, "Conflict", $"the older RaftQuota {_owners[quota.Spec.Prefix].Name()} has the same prefix");
            else if (quota.Unreadable is { } unreadable)
                _problems[quota] = Finding.Unreadable(unreadable);
            else if (QuotaLimits.FindMistake(quota.Spec) is { } mistake)
                _problems[quota] = new(false, "InvalidLimit", mistake);
        }
    }

    /// <summary>Returns why no quota can be applied now, or null.</summary>
    public static Finding? FindObstacle(RaftCluster? cluster) => cluster switch
    {
        null => new(false, "ClusterNotFound", "the RaftCluster in spec.clusterRef does not exist"),
        { Spec.Paused: true } or { Metadata.DeletionTimestamp: not null } =>
            new(null, "Paused", "the RaftCluster is paused or being deleted"),
        _ when HibernationReport.IsParking(cluster) => HibernationReport.Suspension,
        { Status.Mirroring: true } => NotApplied("quotas are applied after the cutover from etcd"),
        { Status.Standby: var standby } when standby.IsStandby() => NotApplied("quotas are applied after the promotion of the standby"),
        { Status: { Bootstrapped: true, Leader: not null } } => null,
        _ => NotApplied($"quotas are applied once RaftCluster {cluster.Name()} has a leader"),
    };

    public static Finding NotApplied(string cause) => new(null, "NotApplied", cause);

    /// <summary>Returns the quotas to set. An invalid resource keeps its previous limits, so that a typo does not lift them.</summary>
    public IEnumerable<QuotaLimits> GetChanges(IReadOnlyDictionary<string, ObservedQuota> observed) =>
        _owners.Values.Where(quota => !_problems.ContainsKey(quota)).Select(quota => QuotaLimits.Of(quota.Spec))
            .Where(limits => observed.GetValueOrDefault(limits.Prefix) is not { IsManaged: true } actual || actual.Limits != limits)
            .Concat(GetRemovals(observed));

    /// <summary>Returns the quota of a resource in the cluster, or null.</summary>
    public ObservedQuota? Find(RaftQuota quota, IReadOnlyDictionary<string, ObservedQuota> observed) =>
        _owners[quota.Spec.Prefix] == quota ? observed.GetValueOrDefault(quota.Spec.Prefix) : null;

    /// <summary>Updates the status of a resource. If the cluster could not be read, the last known use remains.</summary>
    /// <param name="obstacle">Why the quotas have not been applied, or null.</param>
    public void Report(RaftQuota quota, ObservedQuota? actual, Finding? obstacle, DateTime now)
    {
        var (status, problem) = (quota.Status, _problems.GetValueOrDefault(quota));
        var ready = problem ?? obstacle ?? new(true, "Applied", Describe(actual));
        status.Conditions = [.. ReadyState.Of(ready, problem is not null).ToConditions(status.Conditions, quota.Generation(), now)];
        status.ObservedGeneration = quota.Generation();
        if (obstacle is not null)
            return;

        status.Hard = problem is null ? quota.Spec.Hard : problem.Reason == "Conflict" ? null : status.Hard;
        status.Used = actual is null ? null : new Dictionary<string, string>
        {
            [QuotaLimits.BytesName] = QuotaLimits.Round(actual.Bytes),
            [QuotaLimits.KeysName] = $"{actual.Keys}",
        };
        status.Summary = status.Used is null ? null : string.Join(", ", status.Used.Select(used =>
            $"{used.Key}: {used.Value}{(status.Hard?.TryGetValue(used.Key, out var hard) == true ? $"/{hard}" : "")}"));
    }

    /// <summary>Waits while a resource has moved to another prefix with invalid limits. Its previous prefix is not known.</summary>
    private IEnumerable<QuotaLimits> GetRemovals(IReadOnlyDictionary<string, ObservedQuota> observed) =>
        _problems.Keys.Any(quota => quota.Status.Hard is not null && !observed.ContainsKey(quota.Spec.Prefix))
            ? []
            : observed.Where(one => one.Value.IsManaged && !_owners.ContainsKey(one.Key)).Select(one => new QuotaLimits(one.Key));

    private static string Describe(ObservedQuota? quota) =>
        Math.Max(Share(quota?.Bytes, quota?.Limits.Bytes), Share(quota?.Keys, quota?.Limits.Keys)) switch
        {
            >= 1 => "the quota is used up, so new keys are rejected",
            > 0.8 => "more than 80% of the quota is used",
            _ => "the limits apply",
        };

    private static double Share(long? used, long? limit) => limit == 0 ? 1 : (double?)used / limit ?? 0;
}
