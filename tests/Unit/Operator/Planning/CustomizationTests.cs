// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;
using k8s;
using k8s.Models;
using Raft.Operator.Planning.Objects;

namespace Raft.Operator.Planning.Tests;

public sealed class CustomizationTests
{
    [Fact]
    public void Additions_join_the_pod_and_change_its_hash()
    {
        var desired = WithPodSpec("""
            {
              "containers": [
                {"name": "agent", "image": "agent:1", "resources": {"limits": {"cpu": 0.5, "memory": "1Gi"}}},
                {"name": "raft", "env": [{"name": "TZ", "value": "UTC"}], "volumeMounts": [{"name": "keys", "mountPath": "/keys"}]}
              ],
              "volumes": [{"name": "keys", "emptyDir": {}}],
              "securityContext": {"supplementalGroups": [7]}
            }
            """);
        var (pod, plain) = (desired.Template.Spec, new DesiredState(TestResources.Cluster()).Template);

        Assert.Empty(desired.Problems);
        Assert.Equal(["raft", "agent"], pod.Containers.Select(container => container.Name));
        Assert.Equal([.. plain.Spec.Containers[0].Env.Select(one => one.Name), "TZ"], pod.Containers[0].Env.Select(one => one.Name));
        Assert.Equal(plain.Spec.Containers[0].Args, pod.Containers[0].Args);
        Assert.Equal((true, 7), (pod.SecurityContext.RunAsNonRoot, pod.SecurityContext.SupplementalGroups[0]));
        Assert.Equal(0.5m, pod.Containers[1].Resources.Limits["cpu"].ToDecimal());
        Assert.NotEqual(TemplateHash.Of(plain), TemplateHash.Of(desired.Template));
    }

    [Theory]
    [InlineData("""{"serviceAccountName": "admin"}""", "spec.podSpec.serviceAccountName is reserved")]
    [InlineData("""{"hostname": "same"}""", "spec.podSpec.hostname is reserved")]
    [InlineData("""{"containers": [{"name": "raft", "args": []}]}""", "containers[raft].args is reserved")]
    [InlineData("""{"containers": [{"name": "raft", "command": ["sh"]}]}""", "containers[raft].command is reserved")]
    [InlineData("""{"containers": [{"name": "raft", "readinessProbe": {"periodSeconds": 60}}]}""", "periodSeconds is reserved")]
    [InlineData("""{"containers": [{"name": "raft", "env": [{"name": "ETCD_FORCE_NEW_CLUSTER"}]}]}""", "[ETCD_FORCE_NEW_CLUSTER] is reserved")]
    [InlineData("""{"containers": [{"name": "raft", "env": [{"name": "POD_NAME", "value": "a"}]}]}""", "env[POD_NAME] is reserved")]
    [InlineData("""{"containers": [{"name": "raft", "envFrom": [{"secretRef": {"name": "a"}}]}]}""", "list the variables")]
    [InlineData("""{"containers": [{"name": "raft", "volumeMounts": [{"name": "a", "mountPath": "/var/lib/raft/data"}]}]}""", "would hide")]
    [InlineData("""{"containers": [{"name": "raft", "volumeMounts": [{"name": "nope", "mountPath": "/x"}]}]}""", "mounts 'nope'")]
    [InlineData("""{"containers": {"name": "raft"}}""", "lists need brackets")]
    [InlineData("""{"volumes": [{"name": "data", "emptyDir": {}}]}""", "one of the operator's volumes")]
    [InlineData("""{"containers": [{"name": "etcd", "env": []}]}""", "the server's container is raft")]
    [InlineData("""{"containers": [{"name": "raft", "envs": []}]}""", "spec.podSpec.containers[0].envs is unknown")]
    [InlineData("""{"containers": [{"name": "raft", "env": [{"name": "A", "value": 1}]}]}""", "env[0].value has the wrong type")]
    [InlineData("""{"containers": [{"name": "a", "image": "a", "resources": {"limits": {"cpu": "much"}}}]}""", "spec.podSpec")]
    public void A_forbidden_or_mistyped_addition_is_named(string json, string expected) =>
        Assert.Contains(WithPodSpec(json).Problems, problem => problem.Contains(expected));

    [Theory]
    [InlineData("TZ", "RAFT_SHUTDOWN_DELAY=3s")]
    [InlineData("RAFT_SHUTDOWN_DELAY", "RAFT_SHUTDOWN_DELAY=9s")]
    [InlineData("ETCD_SHUTDOWN_DELAY", "ETCD_SHUTDOWN_DELAY=9s")]
    public void Members_delay_their_shutdown_and_the_users_delay_wins(string variable, string expected)
    {
        var desired = WithPodSpec($$"""{"containers": [{"name": "raft", "env": [{"name": "{{variable}}", "value": "9s"}]}]}""");

        var delay = Assert.Single(desired.Template.Spec.Containers[0].Env, one => one.Name.Contains("SHUTDOWN_DELAY"));

        Assert.Empty(desired.Problems);
        Assert.Equal(expected, $"{delay.Name}={delay.Value}");
    }

    [Fact]
    public void A_StatefulSet_of_an_earlier_operator_gets_the_delay_and_the_faster_probe_and_keeps_its_pods()
    {
        var builder = new ObservationBuilder(TestResources.Cluster(configure: spec => spec.DisruptionBudget.Enabled = false));
        var earlier = KubernetesJson.Deserialize<V1PodTemplateSpec>(KubernetesJson.Serialize(builder.Desired.Template));
        var server = earlier.Spec.Containers[0];
        server.Env = [.. server.Env.Where(variable => variable.Name is not ("RAFT_SHUTDOWN_DELAY" or "RAFT_QUOTA_COMPACTION"))];
        (server.StartupProbe.PeriodSeconds, server.StartupProbe.FailureThreshold) = (2, 300);
        builder.StatefulSet!.Spec.Template = earlier;

        var target = (V1StatefulSet)builder.PlanStep<Step.UpdateObject>().Target;

        var updated = target.Spec.Template.Spec.Containers[0];
        Assert.Contains(updated.Env, variable => variable.Name == "RAFT_SHUTDOWN_DELAY");
        Assert.Equal((1, 600), (updated.StartupProbe.PeriodSeconds, updated.StartupProbe.FailureThreshold));
        Assert.Equal("OnDelete", target.Spec.UpdateStrategy.Type);
        Assert.Equal(earlier.GetAnnotation(Labels.TemplateHash), target.Spec.Template.GetAnnotation(Labels.TemplateHash));
        builder.StatefulSet.Spec.Template = target.Spec.Template;
        builder.PlanStep<Step.Nothing>();
    }

    [Fact]
    public void An_invalid_label_for_the_PVCs_is_named()
    {
        var cluster = TestResources.Cluster(configure: spec => spec.Storage.Labels = new Dictionary<string, string> { ["owner"] = "A B" });

        Assert.StartsWith("'owner' in spec.storage needs a value", Assert.Single(SpecValidator.Validate(cluster)));
    }

    [Fact]
    public void PVCs_get_the_metadata_from_the_spec_and_lose_only_that()
    {
        var builder = new ObservationBuilder(TestResources.Cluster(configure: spec => spec.DisruptionBudget.Enabled = false));
        var actual = GivenMetadata.Of(new V1ObjectMeta { Labels = new Dictionary<string, string> { ["foreign"] = "stays" } });
        builder.WithVolume(0, volume => volume with { Metadata = actual });
        Apply();
        Assert.Equal("Prune=false,Delete=false", actual.Annotations["argocd.argoproj.io/sync-options"]);

        builder.Cluster.Spec.Storage.Labels = new Dictionary<string, string> { ["team"] = "a" };
        RecreateStatefulSet();
        Apply();
        Assert.Equal("a", actual.Labels["team"]);
        Assert.Equal("a", builder.StatefulSet!.Spec.VolumeClaimTemplates[0].Metadata.Labels["team"]);

        builder.Cluster.Spec.Storage.Labels = null;
        RecreateStatefulSet();
        Apply();
        Assert.Equal(["foreign"], actual.Labels.Where(label => label.Value is not null).Select(label => label.Key));

        void RecreateStatefulSet()
        {
            builder.PlanStep<Step.RecreateStatefulSet>();
            builder.StatefulSet = builder.Desired.StatefulSet(3, builder.Desired.Template, builder.Desired.StorageSize);
        }

        void Apply()
        {
            var change = builder.PlanStep<Step.UpdateClaimMetadata>().Change;
            change.Labels.ToList().ForEach(one => actual.Labels[one.Key] = one.Value);
            change.Annotations.ToList().ForEach(one => actual.Annotations[one.Key] = one.Value);
            builder.PlanStep<Step.Nothing>();
        }
    }

    private static DesiredState WithPodSpec(string json) =>
        new(TestResources.Cluster(configure: spec => spec.PodSpec = KubernetesJson.Deserialize<Dictionary<string, JsonElement>>(json)));
}
