// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Tests;

/// <summary>
/// Tests the handling of objects that the operator did not create. Without ownership checks, permission to create a RaftCluster would grant
/// access to every Service, Secret and certificate authority with a matching name.
/// </summary>
public sealed class OwnershipTests
{
    private readonly ObservationBuilder _builder = new(TestResources.Cluster(configure: spec => spec.DisruptionBudget.Enabled = false));

    [Fact]
    public void A_service_name_conflict_blocks_changes_and_is_reported_with_a_remedy()
    {
        var service = AddService("store-client", owner: null);

        var plan = _builder.WithOutdatedPods(0, 1, 2).Plan();

        Assert.IsType<Step.Wait>(plan.Step);
        var condition = plan.Status.Condition(ConditionTypes.ObjectsOwned);
        Assert.Equal(("False", "NameConflict"), (condition.Status, condition.Reason));
        Assert.Contains("kubectl annotate -n space service store-client raft.io/adopt-by=store", condition.Message, StringComparison.Ordinal);

        service.Metadata.Annotations = new Dictionary<string, string> { [Labels.AdoptBy] = "another" };
        _builder.PlanStep<Step.Wait>();
    }

    [Fact]
    public void Adopts_an_object_that_is_annotated_for_adoption()
    {
        AddService("store-client", owner: null).Metadata.Annotations = new Dictionary<string, string> { [Labels.AdoptBy] = "store" };

        var target = _builder.PlanStep<Step.AdoptObject>().Target;

        Assert.Equal(("Service", "store-client-uid", "42"), (target.Kind, target.Uid, target.ResourceVersion));
        Assert.Equal("True", _builder.Plan().Status.Condition(ConditionTypes.ObjectsOwned).Status);
    }

    [Theory]
    [InlineData("store", false, typeof(Step.AdoptObject))]
    [InlineData("store", true, typeof(Step.Wait))]
    [InlineData("another", false, typeof(Step.Wait))]
    public void Adopts_only_its_own_objects_from_a_restored_namespace(string createdFor, bool hasOwner, Type expected)
    {
        var (service, original) = (AddService("store-client", owner: null), TestResources.Cluster());
        (original.Metadata.Name, original.Metadata.Uid) = (createdFor, "before the restore");
        service.Metadata.Labels = Labels.All(original);
        service.Metadata.OwnerReferences = hasOwner ? [new V1OwnerReference { Kind = "Shop", Name = "store", Uid = "shop" }] : null;

        Assert.IsType(expected, _builder.Plan().Step);
    }

    [Theory]
    [InlineData("nightly", typeof(Step.RecordBootstrapped))]
    [InlineData("another", typeof(Step.Wait))]
    public void A_restored_resource_keeps_its_former_IDs_and_does_not_apply_the_same_bootstrap_again(string backup, Type expected)
    {
        var cluster = _builder.Cluster;
        (cluster.Spec.Bootstrap, cluster.Status.FormerClusterIds) = (new() { Backup = new() { Name = "nightly" } }, ["b0"]);
        _builder.StatefulSet!.Spec.Template = Objects.PodTemplateBuilder.WithFencedClusters(_builder.Desired.Template, ["b0"]);
        cluster.SetAnnotation(Labels.History, _builder.PlanStep<Step.RecordHistory>().Value);

        (cluster.Status, cluster.Spec.Bootstrap.Backup.Name) = (new(), backup);
        var step = _builder.WithVolume(0, volume => volume with { ClusterUid = "before the restore" }).Plan().Step;

        Assert.IsType(expected, step);
        Assert.Equal(["b0"], (step as Step.RecordBootstrapped)?.FormerIds ?? ["b0"]);
    }

    /// <summary>An object can have only one controller.</summary>
    [Fact]
    public void Does_not_adopt_an_object_with_another_controller()
    {
        var service = AddService("store-client", owner: null);
        service.Metadata.Annotations = new Dictionary<string, string> { [Labels.AdoptBy] = "store" };
        service.Metadata.OwnerReferences = [new V1OwnerReference { Kind = "Shop", Name = "store", Uid = "shop", Controller = true }];

        Assert.Contains("belongs to Shop store", _builder.PlanStep<Step.Wait>().Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Waits_until_objects_from_an_earlier_cluster_with_the_same_name_are_deleted()
    {
        var earlier = TestResources.Cluster();
        earlier.Metadata.Uid = "earlier";
        AddService("store-client", earlier);

        var plan = _builder.Plan();

        Assert.Contains("still being deleted", Assert.IsType<Step.Wait>(plan.Step).Reason, StringComparison.Ordinal);
        Assert.Equal("True", plan.Status.Condition(ConditionTypes.ObjectsOwned).Status);
    }

    [Fact]
    public void Does_not_sign_with_a_CA_that_the_cluster_does_not_own()
    {
        var builder = new ObservationBuilder(TestResources.Cluster(configure: spec => spec.Tls.Enabled = true));
        builder.Secrets = [Secret("store-ca", owner: null)];
        Assert.Contains("Secret store-ca", builder.PlanStep<Step.Wait>().Reason, StringComparison.Ordinal);

        builder.Secrets = [Secret("store-ca", builder.Cluster)];
        builder.PlanStep<Step.IssueCertificates>();

        // Secrets named in the spec pass the ownership check, because the operator only reads them.
        var tls = builder.Cluster.Spec.Tls;
        (tls.ServerSecretName, tls.PeerSecretName, tls.OperatorSecretName) = ("own", "own", "own");
        builder.Secrets = [Secret("own", owner: null)];
        Assert.Equal("certificates", builder.Plan().Rule);
    }

    [Fact]
    public void Ignores_an_unowned_disruption_budget_if_the_spec_disables_the_budget()
    {
        var budget = new V1PodDisruptionBudget { Metadata = TestResources.Metadata("store", owner: null) };
        _builder.Objects = [.. _builder.Build().Objects, budget];
        _builder.PlanStep<Step.Nothing>();

        _builder.Cluster.Spec.DisruptionBudget.Enabled = true;
        _builder.PlanStep<Step.Wait>();
    }

    [Fact]
    public void Does_not_adopt_a_service_with_an_unnamed_port()
    {
        var service = AddService("store-client", owner: null);
        service.Metadata.Annotations = new Dictionary<string, string> { [Labels.AdoptBy] = "store" };
        service.Spec = new V1ServiceSpec { Ports = [new V1ServicePort { Port = 80 }] };

        Assert.Contains("give its port a name", _builder.PlanStep<Step.Wait>().Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void A_foreign_PVC_blocks_scaling_out_but_not_repairs()
    {
        var builder = new ObservationBuilder(TestResources.Cluster(5, configure: spec => spec.DisruptionBudget.Enabled = false), 3);
        var claim = Ownership.Of(new V1PersistentVolumeClaim { Metadata = TestResources.Metadata("data-store-3", owner: null) });
        Assert.Contains("data-store-3", Assert.IsType<Step.Wait>(NextStep()).Reason, StringComparison.Ordinal);

        builder.WithUninitializedMember(1);
        Assert.IsType<Step.RemoveMember>(NextStep());

        builder.WithoutMember(1);
        Assert.IsType<Step.AddLearner>(NextStep());

        Step NextStep() => Planner.Plan(builder.Desired, builder.Build() with { ForeignClaims = [claim] }, builder.Now).Step;
    }

    private static SecretView Secret(string name, RaftCluster? owner) =>
        new() { Name = name, Ownership = Ownership.Of(new V1Secret { Metadata = TestResources.Metadata(name, owner) }) };

    private V1Service AddService(string name, RaftCluster? owner)
    {
        var service = new V1Service { Metadata = TestResources.Metadata(name, owner) };
        _builder.Objects = [.. _builder.Build().Objects.Where(other => other.Metadata.Name != name), service];
        return service;
    }
}
