// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Access;
using Raft.Operator.Planning.Backups;
using Raft.Operator.Planning.Backups.Full;
using Raft.Operator.Planning.Tests;

namespace Raft.Operator.Tests;

public sealed class UnreadableResourceTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Reads_all_that_a_schema_accepts_and_marks_only_the_resources_that_an_earlier_one_let_through(bool isBounded)
    {
        var marked = 0;
        foreach (var (kind, seed) in SchemaSamples.Kinds.SelectMany(kind => Enumerable.Range(0, 60), (kind, seed) => (kind, seed)))
        {
            var json = new SchemaSamples(new(seed), isBounded).Create(kind, "db");
            var list = Read(kind, $$"""[{"metadata": {"name": "before"} }, {{json}}, {"metadata": {"name": "after"} }]""");
            var copy = Read(kind, $"[{KubernetesJson.Serialize(list[1])}]")[0];

            Assert.Equal(["before", "db", "after"], list.Select(one => one.Name()));
            Assert.Equal([null, copy.Unreadable, null], list.Select(one => one.Unreadable));
            var isBad = json.Contains(":9999999999", StringComparison.Ordinal) || json.Contains("x1Z", StringComparison.Ordinal);
            Assert.True(isBad == copy.Unreadable is not null, $"{kind.Name} with seed {seed}: {copy.Unreadable}");
            marked += isBad ? 1 : 0;
            if (copy is RaftCluster cluster)
                Assert.False(Planner.Plan(new(WithIdentity(cluster)), new(), TestResources.Start).Step.Changes && isBad);
        }

        Assert.Equal(isBounded, marked == 0);
    }

    [Theory]
    [InlineData("""{"recovery": {"lostPodSeconds": 9999999999}}""", "spec.recovery.lostPodSeconds ")]
    [InlineData("""{"placement": {"topologySpreadConstraints": [{}, {"maxSkew": 1e10}]}}""", "topologySpreadConstraints[1].maxSkew ")]
    [InlineData("""{"restartAt": "2026-12-30T10:00:00ZT"}""", "spec.restartAt ")]
    public void A_cluster_is_stalled_with_the_name_of_the_field(string spec, string field)
    {
        var cluster = WithIdentity(KubernetesJson.Deserialize<RaftCluster>($$"""{"metadata": {"name": "db"}, "spec": {{spec}} }"""));
        Assert.Contains(field, Planner.Plan(new(cluster), new(), TestResources.Start).Status.Condition(ConditionTypes.Stalled).Message);
        Assert.NotNull(new AccessScope(cluster, [], []).Suspension);
    }

    [Theory]
    [InlineData("2026-12-30T11:00:00,250000000+01:00")]
    [InlineData("2026-12-30t10:00:00.25z")]
    public void Reads_times_as_people_write_them(string time) => Assert.Equal(
        new DateTime(2026, 12, 30, 10, 0, 0, 250, DateTimeKind.Utc),
        KubernetesJson.Deserialize<RaftCluster>($$"""{"spec": {"restartAt": "{{time}}"} }""").Spec.RestartAt);

    [Fact]
    public void A_backup_keeps_its_status_and_its_objects_and_can_be_deleted()
    {
        var backup = KubernetesJson.Deserialize<RaftBackup>($$"""
            {
              "metadata": {"finalizers": ["{{FinalizerRule.Finalizer}}"]}, "status": {"phase": "Completed"},
              "spec": {"clusterRef": {"name": "db"}, "deletionPolicy": "Delete", "ttlSecondsAfterFinished": 9999999999}
            }
            """);
        var plan = UnreadablePlanner.Plan(backup, backup.Status, TestResources.Start.UtcDateTime)!;
        Assert.Equal(("db", "Completed", 0), (backup.Spec.ClusterRef.Name, plan.Status.Phase, plan.Steps.Count));
        Assert.Contains("spec.ttlSecondsAfterFinished", plan.Status.Conditions!.Single(one => one.Type == ConditionTypes.Stalled).Message);

        backup.Metadata.DeletionTimestamp = TestResources.Start.UtcDateTime;
        Assert.IsType<BackupStep.RemoveFinalizer>(Assert.Single(UnreadablePlanner.Plan(backup, backup.Status, default)!.Steps));
    }

    [Fact]
    public void A_user_is_not_deleted()
    {
        var user = KubernetesJson.Deserialize<RaftUser>("""{"metadata": {"name": "app", "uid": "1"}, "spec": {"roles": 5}}""");
        var declared = new DeclaredAccess(TestResources.Cluster(), [user], [], "operator");
        var actual = new AccessState(true, new() { ["app"] = [AccessPlanner.PasswordMarker] }, []);
        Assert.DoesNotContain(AccessPlanner.Plan(declared.State, actual, "operator", []), step => step is AccessStep.DeleteUser);
        Assert.Contains("spec.roles", declared.Problems["1"].Message);
    }

    private static RaftCluster WithIdentity(RaftCluster cluster)
    {
        (cluster.Metadata.NamespaceProperty, cluster.Metadata.Uid) = ("space", "uid");
        return cluster;
    }

    /// <summary>Deserializes as KubeOps does, which knows only the type.</summary>
    private static IRaftResource[] Read(Type kind, string json) => (IRaftResource[])typeof(UnreadableResourceTests)
        .GetMethod(nameof(ReadList), System.Reflection.BindingFlags.NonPublic | System.Reflection.BindingFlags.Static)!
        .MakeGenericMethod(kind).Invoke(null, [json])!;

    private static T[] ReadList<T>(string json) => KubernetesJson.Deserialize<T[]>(json);
}
