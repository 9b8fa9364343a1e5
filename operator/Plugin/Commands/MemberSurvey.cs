// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Consensus;
using Raft.Operator.Api;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Plugin.Runtime;

namespace Raft.Operator.Plugin.Commands;

/// <param name="Lag">The number of log entries that another member has applied, but this one has not.</param>
/// <param name="SnapshotBytes">The bytes that remain of a snapshot transfer to this member, or null if there is none.</param>
internal sealed record MemberSummary(
    string Name, string? Role, string? Health, string? Node, string? Version, ulong? Lag, long? StoreBytes, long? QuotaBytes,
    string? Ailment, long? SnapshotBytes);

/// <summary>The current state of the members. The status can be old, because the operator may have failed together with a member.</summary>
/// <param name="Contradiction">A fact that the status does not show, or null if there is none.</param>
/// <param name="Notice">Why figures are missing.</param>
internal sealed record MemberSurvey(List<MemberSummary> Members, int Tolerance, string? Contradiction, string? Notice)
{
    private const string Healthy = "Healthy", Leader = "Leader", Unknown = "Unknown";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(8);

    public static async Task<MemberSurvey> TakeAsync(Invocation call, RaftCluster cluster)
    {
        var recorded = cluster.Status.Members ?? [];
        var secret = MemberTunnel.ReadSecretAsync(call, cluster);
        var answers = await Task.WhenAll(recorded.Select(member => AskAsync(call, cluster, secret, member)));
        var reports = answers.Select(answer => answer.Report).OfType<MemberReport>().ToList();
        var leader = reports.Where(report => report.Leader is not null).MaxBy(report => report.Term)?.Leader?.ToString();

        // If no member answers, the cause is more likely a permission or the network, and only the pods are evidence.
        var rows = recorded.Zip(answers, (member, answer) =>
        {
            var (role, health) = answer switch
            {
                { Report: null } when reports.Count > 0 || answer.IsPodReady == false =>
                    member.Health is Healthy or "Lagging" ? (member.Role == Leader ? Unknown : member.Role, Unknown) : Recorded(member),
                { Report.Leader: null } => (Unknown, "Unhealthy"),
                { Report: { } report } => (
                    member.Id == leader ? Leader : report.IsLearner ? "Learner" : "Follower",
                    member.Health == Unknown && answer.IsPodReady == true ? Healthy : member.Health),
                _ => Recorded(member),
            };
            return new MemberSummary(
                member.Name, role, health, member.Node, ImageName.VersionOf(member.Image) ?? member.Version,
                reports.Max(report => (ulong?)report.AppliedIndex) - answer.Report?.AppliedIndex, answer.Report?.StoreBytes,
                answer.Report?.QuotaBytes, member.Ailment,
                reports.SelectMany(report => report.UnsentSnapshotBytes).Where(unsent => unsent.Key.ToString() == member.Id)
                    .Min(unsent => (long?)unsent.Value));
        }).ToList();

        var pairs = recorded.Zip(rows, (Then, Now) => (Then, Now)).ToList();
        var voters = pairs.FindAll(pair => pair.Then is { Id: not null, Learner: not true });
        var changed = pairs.FindAll(pair => (pair.Then.Health == Healthy) != (pair.Now.Health == Healthy)
            || (pair.Then.Role == Leader) != (pair.Now.Role == Leader));

        // A damaged or sick member can still vote. The cluster then has a quorum, but tolerates no failure.
        var spare = voters.Count(pair => pair.Now.Health is Healthy or "Lagging") - Quorum.Size(voters.Count);
        var hasQuorum = changed is [] && Invocation.Condition(cluster, ConditionTypes.QuorumLost)?.Reason is "QuorumHealthy" or "Corrupt";
        var failure = answers.Select(answer => answer.Failure).FirstOrDefault(failure => failure is not null);
        return new(
            rows,
            hasQuorum ? Math.Max(spare, 0) : spare,
            changed is [] ? null : string.Join("; ", changed.Select(pair => Describe(pair.Now))),
            failure is null || reports.Count > 0 ? failure : $"no member has confirmed the operator's last report: {failure}");

        static (string?, string?) Recorded(MemberStatus member) => (member.Role, member.Health);

        static string Describe(MemberSummary member) => member switch
        {
            { Health: Unknown } => $"{member.Name} does not answer",
            { Health: Healthy } => $"{member.Name} is a healthy {member.Role?.ToLowerInvariant()}",
            _ => $"{member.Name} is not healthy",
        };
    }

    private static async Task<Answer> AskAsync(Invocation call, RaftCluster cluster, Task<V1Secret?> secret, MemberStatus member)
    {
        bool? isReady = null;
        try
        {
            var reading = call.Api.FindAsync<V1Pod>(member.Name);
            await ((Task)reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // the caller may only forward ports
            isReady = reading.IsCompletedSuccessfully ? await reading is { } pod && OperatorPods.IsReady(pod) : null;
            if (isReady == false && member.Health == Unknown)
                return new(null, isReady, null); // the status is right, and a dead node would delay the command

            using var tunnel = await MemberTunnel.OpenAsync(call, cluster, await secret, member.Name, Timeout, call.Stop);
            return new((tunnel.Probe as MemberProbe.Initialized)?.Status, isReady, null);
        }
        catch (Exception error) when (!call.Stop.IsCancellationRequested)
        {
            return new(null, isReady, PluginException.Describe(error));
        }
    }

    private sealed record Answer(MemberReport? Report, bool? IsPodReady, string? Failure);
}
