// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Recovery;
using Raft.Operator.Planning.Tests.Backups;

namespace Raft.Operator.Planning.Tests;

public sealed class AgentLimitsTests
{
    private const string Quota = "failed quota: q: must specify limits.cpu for: agent";
    private const string Range = "maximum cpu usage per Container is 1, but limit is 2";

    private static readonly AgentWorkload Standby = BootstrapWorkloads.Follow(
        TestResources.Cluster(configure: spec => spec.Bootstrap = new() { Follow = new() { Endpoints = ["http://source:2379"] } }));

    [Theory]
    [InlineData(false, null, false)]
    [InlineData(false, Range, false)]
    [InlineData(false, Quota, true)]
    [InlineData(true, null, true)]
    [InlineData(true, Range, true)]
    public void A_pod_gets_limits_when_a_quota_demands_them_and_keeps_them(bool hasLimits, string? rejection, bool getsLimits) =>
        Assert.Equal(getsLimits ? "2 1Gi" : "", LimitsOf(Plan(Build(hasLimits), rejection).Spec.Template));

    [Theory]
    [InlineData(Range, true)]
    [InlineData("exceeded quota: q, requested: limits.memory=1Gi", true)]
    [InlineData("serviceaccount \"backup\" not found", false)]
    public void A_rejection_of_the_resources_names_their_field(string rejection, bool namesField) => Assert.Equal(
        namesField ? $"{rejection}; set spec.agentPod.resources to values that the namespace allows" : rejection,
        Observe(Build(hasLimits: true), rejection).StartProblem!.Message);

    [Fact]
    public void A_backup_gets_limits_within_its_first_attempt()
    {
        var world = new BackupWorld { Hangs = _ => true, StartProblem = new(AgentProblem.LimitsRequired, Quota) };
        var backup = world.AddBackup();

        world.Run(seconds: 30);

        Assert.Equal(["500m 512Mi", "500m 512Mi"], world.All<V1Job>().Select(job => LimitsOf(job.Spec.Template)));
        Assert.Equal((1, null), (backup.Status.Attempts, backup.Status.Jobs!.Failures));
    }

    [Fact]
    public void An_archiver_gets_limits()
    {
        var world = new BackupWorld();
        world.AddSchedule(spec => spec.Archiving.Enabled = true);
        world.Run(seconds: 30);
        Assert.Equal("", LimitsOf(world.All<V1Deployment>().Single().Spec.Template));

        Reject(world.All<V1Deployment>().Single(), Quota);
        world.Run(seconds: 30);

        Assert.Equal("500m 512Mi", LimitsOf(world.All<V1Deployment>().Single().Spec.Template));
    }

    [Theory]
    [InlineData(4, true)]
    [InlineData(5, false)]
    public void A_Deployment_with_an_old_rejection_is_replaced_with_the_same_limits(int minutes, bool isCurrent)
    {
        var existing = Build(hasLimits: true);
        Reject(existing, "the webhook has timed out");
        existing.Status.Conditions[0].LastTransitionTime = TestResources.Start.UtcDateTime;

        var desired = Plan(existing, rejection: null);

        Assert.Equal(isCurrent, Observe(existing, rejection: null).IsCurrent(desired, TestResources.Start.AddMinutes(minutes)));
        Assert.Equal("2 1Gi", LimitsOf(desired.Spec.Template));
    }

    private static V1Deployment Build(bool hasLimits) =>
        AgentBuilder.Deployment(Standby with { NeedsLimits = hasLimits }, BackupWorld.Image, existing: null);

    private static V1Deployment Plan(V1Deployment existing, string? rejection) =>
        AgentBuilder.Deployment(Standby, BackupWorld.Image, Observe(existing, rejection));

    private static AgentDeploymentView Observe(V1Deployment deployment, string? rejection)
    {
        if (rejection is not null)
            Reject(deployment, rejection);
        return AgentDeploymentView.From(deployment, []);
    }

    private static void Reject(V1Deployment deployment, string message) =>
        deployment.Status = new() { Conditions = [new() { Type = "ReplicaFailure", Status = "True", Message = message }] };

    private static string LimitsOf(V1PodTemplateSpec template) =>
        string.Join(' ', template.Spec.Containers[0].Resources.Limits?.Values ?? []);
}
