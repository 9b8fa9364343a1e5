// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Tests;

public sealed class ExampleTests
{
    /// <summary>Runs the example from the <see cref="Planner"/> documentation.</summary>
    [Fact]
    public void The_first_step_of_a_new_cluster_creates_its_service_account()
    {
        var now = DateTimeOffset.UnixEpoch;
        var cluster = new RaftCluster
        {
            Metadata = new V1ObjectMeta { Name = "sample", NamespaceProperty = "default", Uid = "1" },
            Spec = new RaftClusterSpec { Replicas = 3, Version = "1.0.0", Tls = new TlsSpec { Enabled = false } },
        };
        var nothingExists = new ClusterObservation();

        var plan = Planner.Plan(new DesiredState(cluster), nothingExists, now);

        Assert.Equal("creating ServiceAccount sample", plan.Step.Reason);
        Assert.Equal("Creating", plan.Status.Phase);
    }
}
