// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;
using Raft.Operator.Api;

namespace Raft.Operator.Planning.Tests.Backups;

public sealed class ActiveRestoresTests
{
    [Theory]
    [InlineData("completes")]
    [InlineData("fails")]
    [InlineData("is paused")]
    [InlineData("hangs")]
    [InlineData("uses another store")]
    public void Retention_is_postponed_only_while_a_restore_is_using_the_store(string outcome)
    {
        var world = new BackupWorld();
        var source = new BackupBootstrapSpec { Name = world.AddBackup().Metadata.Name };
        var restoring = new ClusterCondition { Type = ConditionTypes.Restoring, Status = "True", LastTransitionTime = world.Now };
        var cluster = TestResources.Cluster(configure: spec => spec.Bootstrap = new() { Backup = source });
        cluster.Status.Conditions = [restoring];
        world.OtherClusters.Add(cluster);
        world.Run(minutes: 1);
        world.AddSchedule();
        world.Run(minutes: 10);
        Assert.DoesNotContain(world.Tasks, task => task is RetentionTask);

        switch (outcome)
        {
            case "completes": cluster.Status.Bootstrapped = true; break;
            case "fails": restoring.Status = "False"; break;
            case "is paused": cluster.Spec.Paused = true; break;
            case "hangs": restoring.LastTransitionTime = world.Now.AddDays(-1).AddSeconds(30); break;
            case "uses another store": (source.Name, source.StoreRef) = (null, new LocalReference { Name = "other" }); break;
        }

        world.Run(minutes: 2);
        Assert.Contains(world.Tasks, task => task is RetentionTask);
    }
}
