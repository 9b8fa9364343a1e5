// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Tests.Simulated;

namespace Raft.Operator.Planning.Tests;

/// <summary>Breaks one kind of step while several repairs are needed. <see cref="SafetyRules"/> checks every plan.</summary>
[Trait("Cases", "scaled")]
public sealed class StuckStepTests
{
    private static readonly string[] Joining = ["AddLearner", "InitializeMember", "PromoteLearner"];

    private static readonly Repair[] Repairs =
    [
        new("recreate a Service", ["CreateObject V1Service"],
            run => run.Kubernetes.Objects.RemoveAll(each => each.Name() == run.Names.ClientService),
            run => run.Kubernetes.Objects.Exists(each => each.Name() == run.Names.ClientService)),
        new("expand the volumes", ["ResizeVolume"],
            run => run.ChangeSpec(spec => spec.Storage.Size = "100Gi"),
            run => run.Kubernetes.Claims.Values.All(claim => claim.Terminating || claim.Size.ToString() == "100Gi")),
        new("take ownership of the volumes", ["AdoptVolumeClaim"],
            run => run.ChangeSpec(spec => spec.Storage.Retention.WhenDeleted = VolumeRetentionSpec.Delete),
            run => run.Kubernetes.Claims[0].OwnerUid is not null),
        new("replace a damaged member", ["RemoveMember", "DeleteVolumeClaim", "DeletePod", .. Joining],
            run => run.Kubernetes.Claims[2].Disk.ExitCode = 74,
            run => run.Raft.Voters.Any(voter => voter.Ordinal == 2 && run.Raft.IsRunning(voter)), IsMembershipChange: true),
        new("scale out", ["ScaleStatefulSet", .. Joining],
            run => run.ChangeSpec(spec => spec.Replicas = 5), run => run.Raft.Voters.Count() == 5, IsMembershipChange: true),
        new("upgrade", ["UpdateObject V1StatefulSet", "DeletePod", "VerifyCanary", "MoveLeader"],
            run => run.ChangeSpec(spec => spec.Version = "new"), run => run.Cluster.Status.CurrentVersion == "new", IsMembershipChange: true),
    ];

    public static TheoryData<string> Kinds =>
        [.. Repairs.SelectMany(repair => repair.Steps).Union(["RecreateStatefulSet", "RaiseClusterVersion", "UpdateObject V1PodDisruptionBudget"])];


    [Theory]
    [Trait("Duration", "slow")]
    [MemberData(nameof(Kinds))]
    public void Independent_repairs_complete_and_the_stuck_step_is_reported_and_retried(string kind)
    {
        var reports = 0;
        for (var seed = 0; seed < Math.Max(3, RandomCases.ScaleSlow(8)); seed++)
        {
            var run = new OperatorSimulation(seed, TestResources.Cluster(configure: spec => spec.DisruptionBudget.Enabled = true));
            run.Settle();
            (run.IsBroken, run.StepError) = (step => KindOf(step) == kind, seed % 2 == 0 ? "forbidden" : null);
            var started = Repairs.Where(repair => seed < 2 || repair.Steps.Contains(kind) || (seed > 2 && run.Random.Next(3) > 0)).ToList();
            started.ForEach(repair => repair.Cause(run));

            // Members are replaced, added and restarted in this order, so each of these repairs also depends on the earlier ones.
            var independent = started.Where(repair => !repair.IsMembershipChange && !repair.Steps.Contains(kind))
                .Concat(started.Where(repair => repair.IsMembershipChange).TakeWhile(repair => !repair.Steps.Contains(kind))).ToList();
            run.Run(seconds: 400);
            Assert.All(independent, repair =>
                Assert.True(repair.IsDone(run), $"seed {seed}: {repair.Name}: {run.Plan().Step}\n{string.Join('\n', run.Timeline.TakeLast(12))}"));
            reports += run.Events.Count(each => each.IsWarning && each.Reason == (run.StepError is null ? "NoEffect" : "Rejected"));

            run.IsBroken = _ => false;
            run.Run(seconds: 170);
            run.Settle();
            Assert.All(started, repair => Assert.True(repair.IsDone(run), $"seed {seed}: {repair.Name} was not retried"));
            Assert.DoesNotContain(run.Cluster.Status.Conditions!, each => each is { Type: ConditionTypes.StepFailing, Status: "True" });
        }

        Assert.NotEqual(0, reports);
    }

    private static string KindOf(Step step) => step switch
    {
        Step.CreateObject create => $"CreateObject {create.Target.GetType().Name}",
        Step.UpdateObject update => $"UpdateObject {update.Target.GetType().Name}",
        _ => step.GetType().Name,
    };

    /// <param name="Steps">The kinds of step that the repair needs.</param>
    private sealed record Repair(
        string Name, string[] Steps, Action<OperatorSimulation> Cause, Func<OperatorSimulation, bool> IsDone, bool IsMembershipChange = false);
}
