// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using Grpc.Core;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Observation;
using Raft.Protocol.Etcd;

namespace Raft.Operator.Effects.Members;

/// <summary>Compares hashes in the background, at most once per cluster at a time. After a restart, the planner starts again.</summary>
internal sealed class CanaryHashes(MemberClients clients, TimeProvider time) : IDisposable, IClusterState
{
    /// <summary>Limits the pause between attempts, which grows with their number.</summary>
    private const int ErrorsMax = 10;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<string, Job> _jobs = new(StringComparer.Ordinal);

    public async Task StartAsync(RaftCluster cluster, UpgradeStep.VerifyCanary step, CancellationToken cancellationToken)
    {
        var secrets = await clients.ReadCredentialsAsync(cluster, cancellationToken).ConfigureAwait(false);
        PodView[] pods = [step.Canary, .. step.Others];
        var errors = Read(cluster, pods) is { Error: { } error } failed ? failed.EarlierErrors.Append(error) : [];
        Forget(cluster);

        // A reconciliation may close the pooled connections.
        var credentials = TlsCredentials.Parse(secrets.Client);
        var members = Array.ConvertAll(
            pods, pod => new MemberClient(ClusterNames.Of(cluster).Host(pod.Name), pod.Ip!, ClusterNames.ClientPort, credentials));
        var started = new CanaryComparison(pods, time.GetUtcNow()) { EarlierErrors = [.. errors.TakeLast(ErrorsMax)] };
        var stop = new CancellationTokenSource();
        _jobs[cluster.Uid()] = new(started, RunAsync(started, members, step.HashTimeout, stop.Token), stop);
    }

    /// <summary>Returns the cluster's comparison. Cancels it and returns null if one of its pods has restarted.</summary>
    public CanaryComparison? Read(RaftCluster cluster, IEnumerable<PodView> pods)
    {
        if (_jobs.TryGetValue(cluster.Uid(), out var job) && job.Started.AppliesTo(pods))
            return job.Ended.IsCompleted ? job.Ended.Result : job.Started;
        Forget(cluster);
        return null;
    }

    public void Forget(RaftCluster cluster) => Cancel(cluster.Uid());

    public void Dispose() => _jobs.Keys.ToList().ForEach(Cancel);

    private static async Task<CanaryComparison> RunAsync(
        CanaryComparison started, MemberClient[] members, TimeSpan timeout, CancellationToken cancellationToken)
    {
        try
        {
            return started with { Verdict = await CompareAsync(members, timeout, cancellationToken).ConfigureAwait(false) };
        }
        catch (Exception error)
        {
            return started with { Error = CallFailure.Describe(error) };
        }
        finally
        {
            Array.ForEach(members, member => member.Dispose());
        }
    }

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

    private void Cancel(string cluster)
    {
        if (!_jobs.TryRemove(cluster, out var job))
            return;
        job.Stop.Cancel();
        job.Stop.Dispose();
    }

    private sealed record Job(CanaryComparison Started, Task<CanaryComparison> Ended, CancellationTokenSource Stop);
}
