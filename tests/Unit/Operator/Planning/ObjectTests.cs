// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Certificates;
using Raft.Operator.Planning.Objects;
using Raft.Operator.Planning.Rules;

namespace Raft.Operator.Planning.Tests;

/// <summary>Tests how the planner builds and maintains a cluster's Kubernetes objects.</summary>
public sealed class ObjectTests
{
    [Fact]
    public void Does_not_modify_a_cluster_that_matches_its_spec() => Cluster().PlanStep<Step.Nothing>();

    [Fact]
    public void Waits_for_the_deletion_of_an_earlier_cluster_with_the_same_name()
    {
        var builder = Cluster();
        builder.StatefulSet!.Metadata.OwnerReferences[0].Uid = "another";

        builder.PlanStep<Step.Wait>();
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 1)]
    [InlineData(3, 1)]
    [InlineData(5, 2)]
    [InlineData(7, 3)]
    public void Permits_as_many_evictions_as_the_quorum_tolerates(int replicas, int expected) =>
        Assert.Equal(expected, MaxUnavailable(Cluster(replicas)));

    [Fact]
    public void Blocks_evictions_during_a_membership_change() =>
        Assert.Equal(0, MaxUnavailable(Cluster().WithMember(2, learner: true)));

    [Fact]
    public void Deletes_its_own_disruption_budget_if_the_spec_disables_it()
    {
        var builder = Cluster();
        var budget = builder.Desired.DisruptionBudget(1, new KubernetesFeatures());
        budget.Metadata.Uid = "budget-uid";
        builder.Objects = [builder.Desired.ServiceAccount, builder.Desired.PeerService, builder.Desired.ClientService, budget];
        Assert.Equal("budget-uid", builder.PlanStep<Step.DeleteDisruptionBudget>().Uid);

        budget.Metadata.OwnerReferences = null;
        builder.PlanStep<Step.Nothing>();
    }

    [Fact]
    public void Removes_annotations_dropped_from_the_spec_and_keeps_annotations_from_other_controllers()
    {
        var annotated = new DesiredState(TestResources.Cluster(configure: spec => spec.ClientService = new ClientServiceSpec
        {
            Annotations = new Dictionary<string, string> { ["load-balancer"] = "internal" },
        }));
        var builder = Cluster();
        builder.Objects = [builder.Desired.ServiceAccount, builder.Desired.PeerService, annotated.ClientService];
        Assert.Equal("store-client", builder.PlanStep<Step.UpdateObject>().Target.Metadata.Name);

        var service = new DesiredState(TestResources.Cluster()).ClientService;
        service.Metadata.Annotations["owner"] = "another controller";
        builder.Objects = [builder.Desired.ServiceAccount, builder.Desired.PeerService, service];
        builder.PlanStep<Step.Nothing>();
    }

    [Fact]
    public void Tolerates_injected_ports_containers_and_env_vars_but_reverts_extra_args_and_removed_ports()
    {
        var builder = Cluster();
        var service = ObjectBuilder.ClientService(builder.Cluster);
        service.Spec.Ports.Insert(0, new V1ServicePort { Name = "proxy", Port = 80 });
        builder.Objects = [builder.Desired.ServiceAccount, builder.Desired.PeerService, service];
        builder.StatefulSet!.Spec.Template = PodTemplateBuilder.Build(builder.Cluster);
        var containers = builder.StatefulSet.Spec.Template.Spec.Containers;
        containers[0].Env.Add(new V1EnvVar { Name = "X", Value = "1" });
        containers.Add(new V1Container { Name = "proxy" });
        builder.PlanStep<Step.Nothing>();

        containers[0].Args.Add("--log-level=debug");
        Assert.IsType<V1StatefulSet>(builder.PlanStep<Step.UpdateObject>().Target);

        service.Spec.Ports.RemoveAt(1);
        Assert.IsType<V1Service>(builder.PlanStep<Step.UpdateObject>().Target);
    }

    [Fact]
    public void Expands_volumes_and_recreates_the_StatefulSet_even_without_a_quorum()
    {
        var builder = Cluster(configure: spec => spec.Storage.Size = "16Gi")
            .WithUnreachableMember(1).WithUnreachableMember(2).WithUnknownMemberList();
        builder.StatefulSet = builder.Desired.StatefulSet(3, builder.Desired.Template, new("8Gi"));
        builder.StatefulSet.Metadata.Uid = "set-uid";
        foreach (var ordinal in new[] { 0, 1, 2 })
            builder.WithVolume(ordinal, volume => volume with { Requested = new("8Gi"), Expandable = true });
        Assert.Equal("volume-0", builder.PlanStep<Step.ResizeVolume>().Uid);

        foreach (var ordinal in new[] { 0, 1, 2 })
            builder.WithVolume(ordinal, volume => volume with { Requested = new("16Gi") });
        Assert.Equal("set-uid", builder.PlanStep<Step.RecreateStatefulSet>().Uid);

        builder.StatefulSet = null;
        builder.Cluster.Status.Members = [new MemberStatus { Name = "store-4", Ordinal = 4, Id = "5" }];
        var statefulSet = Assert.IsType<V1StatefulSet>(builder.PlanStep<Step.CreateObject>().Target);
        Assert.Equal(5, statefulSet.Spec.Replicas);
    }

    /// <summary>
    /// Regression test: the readiness probe used to perform a linearizable read. When an expensive command delayed those reads, all pods
    /// were removed from the Service.
    /// </summary>
    [Fact]
    public void Probes_use_the_expected_readiness_and_liveness_endpoints()
    {
        var container = PodTemplateBuilder.Build(TestResources.Cluster()).Spec.Containers.Single();

        Assert.Equal("/readyz/follows_leader?voter", container.ReadinessProbe.HttpGet.Path);
        Assert.Equal("/livez", container.LivenessProbe.HttpGet.Path);
    }

    /// <summary>
    /// A client that synchronizes its endpoints switches to the advertised URLs, so they must be reachable from outside Kubernetes.
    /// </summary>
    [Fact]
    public void Members_advertise_the_external_names_of_their_service()
    {
        var cluster = TestResources.Cluster();
        Assert.Contains("--advertise-client-urls=http://$(POD_NAME).store-peers.$(POD_NAMESPACE).svc:2379", ServerFlags.Of(cluster));

        cluster.Spec.ClientService = new ClientServiceSpec { ExternalNames = ["db.example.com", "2001:db8::1"] };
        Assert.Contains("--advertise-client-urls=http://db.example.com:2379,http://[2001:db8::1]:2379", ServerFlags.Of(cluster));
        Assert.Contains("db.example.com", CertificateNames.ServerSubjects(cluster));
    }

    [Fact]
    public void The_audit_log_and_traces_add_flags_only_if_set_and_extra_flags_override_them()
    {
        var cluster = TestResources.Cluster();
        var before = ServerFlags.Of(cluster).ToList();
        Assert.DoesNotContain(before, flag => flag.Contains("audit") || flag.Contains("tracing"));

        cluster.Spec.Audit = new() { Level = "writes" };
        cluster.Spec.Tracing = new() { Address = "otel:4317", SamplingRatePerMillion = 5 };
        cluster.Spec.ServerOptions = new() { ExtraFlags = new Dictionary<string, string> { ["distributed-tracing-address"] = "own:1" } };

        Assert.Empty(SpecValidator.Validate(cluster));
        Assert.Equal(
            [
                "--audit-level=writes", "--enable-distributed-tracing=true", "--distributed-tracing-address=otel:4317",
                "--distributed-tracing-sampling-rate=5", "--distributed-tracing-address=own:1",
            ],
            ServerFlags.Of(cluster).Except(before));
    }

    /// <summary>OpenShift assigns a range of IDs to each namespace, and rejects pods with IDs outside that range.</summary>
    [Fact]
    public void An_empty_security_context_omits_the_user_and_group_IDs_but_keeps_the_hardening_defaults()
    {
        var cluster = TestResources.Cluster();
        Assert.Equal(65532, PodTemplateBuilder.Build(cluster).Spec.SecurityContext.FsGroup);

        cluster.Spec.SecurityContext = new SecurityContextSpec();
        var context = PodTemplateBuilder.Build(cluster).Spec.SecurityContext;

        Assert.Equal((null, null, null), (context.RunAsUser, context.RunAsGroup, context.FsGroup));
        Assert.True(context.RunAsNonRoot);
        Assert.Equal("RuntimeDefault", context.SeccompProfile.Type);
    }

    [Fact]
    public void Ordinals_are_compared_as_numbers()
    {
        var names = new ClusterNames("store", "space");

        Assert.Equal([2, 10], new[] { "store-10", "store-2" }.Select(names.PodOrdinal).Order().Select(ordinal => ordinal!.Value));
    }

    private static int MaxUnavailable(ObservationBuilder builder) =>
        ObjectRule.MaxUnavailable(new ClusterView(builder.Desired, builder.Build(), builder.Now));

    private static ObservationBuilder Cluster(int replicas = 3, Action<RaftClusterSpec>? configure = null) => new(
        TestResources.Cluster(replicas, configure: spec =>
        {
            spec.DisruptionBudget.Enabled = false;
            configure?.Invoke(spec);
        }));
}
