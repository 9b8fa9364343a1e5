// SPDX-License-Identifier: Apache-2.0

using System.Reflection;
using k8s;
using k8s.Models;
using KubeOps.Abstractions.Rbac;
using Raft.Operator.Api;
using Raft.Operator.Host.Backups;
using Raft.Operator.Host.Controllers;
using Raft.Operator.Host.Tests.Kubernetes;
using Raft.Operator.Planning;

namespace Raft.Operator.Host.Tests.Charts;

public sealed class OperatorChartTests(ApiServer server)
{
    private const string Definition = "raftclusters.raft.io";

    [Theory]
    [InlineData("", true)]
    [InlineData("watchNamespaces={only}", true)]
    [InlineData("backups.enabled=false", false)]
    public async Task Grants_exactly_the_permissions_that_the_controllers_declare(string setting, bool hasBackups)
    {
        var objects = await RenderAsync(setting);
        var granted = BoundRoles(objects).SelectMany(role => role.Rules)
            .Concat(
                objects.OfType<V1Role>()
                    .Where(role => !role.Metadata.Name.EndsWith("-lease", StringComparison.Ordinal))
                    .SelectMany(role => role.Rules))
            .Where(rule => rule.ResourceNames is not [Extensions.LeaderElection.InstallationLock.Name])
            .SelectMany(Permissions);
        Type[] core = [typeof(RaftClusterController), typeof(Access.AccessReconciler), typeof(Quotas.QuotaReconciler)];
        var controllers = hasBackups ? [.. core, typeof(BackupReconciler)] : core;
        Assert.Equal(controllers.SelectMany(RequiredPermissions).Order(StringComparer.Ordinal), granted.Order(StringComparer.Ordinal));
        Assert.Equal(hasBackups, Pod(objects).Containers[0].Args.Any(flag => flag.StartsWith("--agent-image=", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("view", "")]
    [InlineData("edit", "raftbackups raftbackupschedules raftbackupstores raftclusters raftclusters/scale raftquotas")]
    [InlineData("admin", "raftroles raftrollbacks raftusers")]
    public async Task Aggregates_roles_on_request_and_leaves_users_and_rollbacks_to_administrators(string target, string writable)
    {
        var label = $"rbac.authorization.k8s.io/aggregate-to-{target}";
        Assert.DoesNotContain((await RenderAsync("")).OfType<V1ClusterRole>(), role => role.GetLabel(label) is not null);
        var role = (await RenderAsync("rbac.aggregate=true")).OfType<V1ClusterRole>().Single(role => role.GetLabel(label) == "true");
        var written = role.Rules.Where(rule => rule.Verbs.Contains("patch")).SelectMany(rule => rule.Resources);
        Assert.Equal(writable, string.Join(' ', written.Order(StringComparer.Ordinal)));
    }

    [Fact]
    public async Task Lets_Service_Binding_controllers_read_only_the_users()
    {
        var role = (await RenderAsync("")).OfType<V1ClusterRole>().Single(one => one.GetLabel("servicebinding.io/controller") == "true");
        Assert.Equal(["raft.io/raftusers get", "raft.io/raftusers list", "raft.io/raftusers watch"], role.Rules.SelectMany(Permissions));
    }

    [Fact]
    public async Task Limits_the_permissions_to_the_watched_namespace_except_for_cluster_scoped_resources()
    {
        var objects = await RenderAsync("watchNamespaces={only}");
        Assert.Equal(
            [
                "coordination.k8s.io/leases get", "nodes get", "nodes list", "persistentvolumes get", "persistentvolumes list",
                "persistentvolumes patch", "storage.k8s.io/storageclasses get",
            ],
            BoundRoles(objects).Single().Rules.SelectMany(Permissions).Order(StringComparer.Ordinal));
        Assert.Contains("--namespace=only", Pod(objects).Containers.Single().Args);
    }

    [Theory]
    [InlineData("watchNamespace=only")]
    [InlineData("watchNamespace=only,watchNamespaces={only}")]
    public async Task The_value_for_a_single_namespace_limits_the_operator(string setting)
    {
        var objects = await RenderAsync(setting);
        Assert.Contains("--namespace=only", Pod(objects).Containers.Single().Args);
        Assert.DoesNotContain("secrets get", BoundRoles(objects).Single().Rules.SelectMany(Permissions));
    }

    [Fact]
    public async Task Each_watched_namespace_has_its_own_operator_lease_and_roles()
    {
        var objects = await RenderAsync("watchNamespaces={a,b}");
        var operators = objects.OfType<V1Deployment>().ToList();
        Assert.Equal(["raft-operator-a", "raft-operator-b"], operators.Select(each => each.Metadata.Name));
        Assert.All(operators.Zip(["a", "b"]), pair =>
        {
            var (each, watched) = pair;
            var arguments = each.Spec.Template.Spec.Containers.Single().Args;
            Assert.Contains($"--namespace={watched}", arguments);
            Assert.Contains($"--lease-namespace={watched}", arguments);
            // The selectors must differ, or each Deployment would match the other's pods.
            Assert.Equal(watched, each.Spec.Selector.MatchLabels["raft.io/watched-namespace"]);
            Assert.All(each.Spec.Selector.MatchLabels, label => Assert.Equal(label.Value, each.Spec.Template.Metadata.Labels[label.Key]));
        });
        Assert.Equal(["a", "a", "b", "b"], objects.OfType<V1Role>().Select(role => role.Metadata.NamespaceProperty).Order(StringComparer.Ordinal));
        Assert.Equal(["a", "a", "b", "b"], objects.OfType<V1RoleBinding>().Select(role => role.Metadata.NamespaceProperty).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Contains_the_generated_CRDs_and_retains_them_when_the_release_is_uninstalled()
    {
        var definitions = (await RenderAsync(string.Empty)).OfType<V1CustomResourceDefinition>().ToList();
        Assert.Equal(Directory.GetFiles(Repository.Find("crds")).Length, definitions.Count);
        Assert.All(definitions, rendered =>
        {
            Assert.Equal("keep", rendered.GetAnnotation("helm.sh/resource-policy"));
            var generated = KubernetesYaml.Deserialize<V1CustomResourceDefinition>(
                File.ReadAllText(Repository.Find($"crds/{rendered.Name()}.yaml")));
            Assert.Equal(KubernetesJson.Serialize((object)generated), KubernetesJson.Serialize((object)rendered));
        });
        Assert.Empty((await RenderAsync("crds.install=false")).OfType<V1CustomResourceDefinition>());
    }

    [Fact]
    public async Task Omits_validation_rules_for_Kubernetes_versions_that_do_not_support_them()
    {
        var old = await Helm.RunAsync("template", "raft-operator", Repository.Find("charts/raft-operator"), "--kube-version", "1.24.9");
        Assert.Contains("kind: CustomResourceDefinition", old, StringComparison.Ordinal);
        Assert.DoesNotContain("x-kubernetes-validations", old, StringComparison.Ordinal);
        var current = await Helm.RunAsync("template", "raft-operator", Repository.Find("charts/raft-operator"), "--kube-version", "1.25.0");
        Assert.Contains("x-kubernetes-validations", current, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_pod_satisfies_the_restricted_security_standard()
    {
        var pod = Pod(await RenderAsync(string.Empty));
        var container = pod.Containers.Single();
        Assert.True(pod.SecurityContext.RunAsNonRoot);
        Assert.Equal("RuntimeDefault", pod.SecurityContext.SeccompProfile.Type);
        Assert.False(container.SecurityContext.AllowPrivilegeEscalation);
        Assert.True(container.SecurityContext.ReadOnlyRootFilesystem);
        Assert.Equal(["ALL"], container.SecurityContext.Capabilities.Drop);
    }

    [Fact]
    public async Task The_user_and_group_can_be_omitted_for_OpenShift()
    {
        Assert.Equal(65532, Pod(await RenderAsync(string.Empty)).SecurityContext.RunAsUser);
        var context = Pod(await RenderAsync("securityContext.runAsUser=null,securityContext.runAsGroup=null")).SecurityContext;
        Assert.Equal((null, null), (context.RunAsUser, context.RunAsGroup));
        Assert.True(context.RunAsNonRoot);
    }

    [Theory]
    [InlineData("replicas=-1")]
    [InlineData("replica=2")]
    [InlineData("log.level=loud")]
    [InlineData("resync=often")]
    [InlineData("watchNamespaces={Not_A_Name}")]
    [InlineData("resources.requests.cpu=much")]
    [InlineData("podLabels.team=a b")]
    public async Task Rejects_invalid_values(string setting)
    {
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => RenderAsync(setting));
        Assert.Contains("schema", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_notes_contain_a_valid_example()
    {
        // Skip the CRD, because another release already owns it on this server.
        var notes = await Helm.NotesAsync(server, "charts/raft-operator", "--set", "crds.install=false");
        var example = string.Join(
            '\n', notes.Split("<<EOF\n")[1].Split("EOF")[0].Split('\n').Select(line => line.Length > 2 ? line[2..] : line));
        Assert.Empty(SpecValidator.Validate(KubernetesYaml.Deserialize<RaftCluster>(example)));
        Assert.Contains("in all namespaces.", notes, StringComparison.Ordinal);
        notes = await Helm.NotesAsync(server, "charts/raft-operator", "--set", "crds.install=false,watchNamespaces={only}");
        Assert.Contains("in only.", notes, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("watchNamespaces={default},replicas=3,leaderElection=true,resync=01:00:00")]
    [InlineData("serviceAccount.name=own,metrics.service=false,priorityClassName=high,imagePullSecrets[0].name=registry")]
    [InlineData(
        "podLabels.a=b,podAnnotations.a=b,nodeSelector.a=b,tolerations[0].operator=Exists,resources.limits.cpu=1,metrics.annotations.a=b")]
    public async Task Installs_and_uninstalls_with_valid_values(string settings)
    {
        var space = await server.NewNamespaceAsync();
        await InstallAsync(space, "--set", settings);
        await HelmAsync(space, "uninstall", "other");
    }

    /// <summary>The chart must skip a CRD that the release does not own, because Helm would otherwise reject the installation.</summary>
    [Fact]
    public async Task Updates_only_its_own_CRD_and_never_deletes_it()
    {
        var upgrade = await HelmAsync(
            ApiServer.OperatorNamespace, "upgrade", "raft-operator", Repository.Find("charts/raft-operator"), "--dry-run=server");
        Assert.Contains("kind: CustomResourceDefinition", upgrade, StringComparison.Ordinal);

        await VerifyAsync("belongs to the release raft-operator");
        var unowned =
            """{"metadata":{"labels":null,"annotations":{"meta.helm.sh/release-name":null,"meta.helm.sh/release-namespace":null}}}""";
        await server.Admin.ApiextensionsV1.PatchCustomResourceDefinitionAsync(
            new V1Patch(unowned, V1Patch.PatchType.MergePatch), Definition, cancellationToken: TestContext.Current.CancellationToken);
        await VerifyAsync("belongs to no release, as after kubectl apply -f crds/");

        // This upgrade drops the CRD from the release, but must not delete it.
        await HelmAsync(ApiServer.OperatorNamespace, "upgrade", "raft-operator", Repository.Find("charts/raft-operator"));
        Assert.Null((await DefinitionAsync()).Metadata.DeletionTimestamp);

        async Task VerifyAsync(string owner)
        {
            var space = await server.NewNamespaceAsync();
            Assert.Contains("does not belong to this release", await InstallAsync(space), StringComparison.Ordinal);
            Assert.DoesNotContain(
                "kind: CustomResourceDefinition", await HelmAsync(space, "get", "manifest", "other"), StringComparison.Ordinal);
            await HelmAsync(space, "uninstall", "other");
            Assert.True((await DefinitionAsync()).Metadata.DeletionTimestamp is null, owner);
        }

        Task<V1CustomResourceDefinition> DefinitionAsync() =>
            server.Admin.ApiextensionsV1.ReadCustomResourceDefinitionAsync(
                Definition, cancellationToken: TestContext.Current.CancellationToken);
    }

    [Fact]
    public async Task Does_not_create_objects_if_the_watched_namespace_does_not_exist()
    {
        var space = await server.NewNamespaceAsync();
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => InstallAsync(space, "--set", "watchNamespaces={missing}"));
        Assert.Contains("namespace \"missing\" does not exist", error.Message, StringComparison.Ordinal);
        Assert.Empty(
            (await server.Admin.CoreV1.ListNamespacedServiceAccountAsync(
                space, cancellationToken: TestContext.Current.CancellationToken)).Items);
        Assert.Empty(
            (await server.Admin.CoreV1.ListNamespacedSecretAsync(space, cancellationToken: TestContext.Current.CancellationToken)).Items);
    }

    /// <summary>The chart avoids beta API versions, because Kubernetes removes them after a few releases.</summary>
    [Fact]
    public async Task Uses_stable_API_versions() =>
        Assert.All(
            (await RenderAsync("watchNamespaces={only}")).Cast<IKubernetesObject>(),
            rendered => Assert.Matches("^([a-z0-9.]+/)?v1$", rendered.ApiVersion));

    [Theory]
    [InlineData("charts/raft-operator")]
    [InlineData("charts/raft-cluster")]
    public async Task Helm_lint_reports_no_problems(string chart) =>
        Assert.Contains("0 chart(s) failed", await Helm.RunAsync("lint", "--strict", Repository.Find(chart)), StringComparison.Ordinal);

    private Task<string> InstallAsync(string space, params string[] settings) =>
        HelmAsync(space, ["install", "other", Repository.Find("charts/raft-operator"), .. settings]);

    private Task<string> HelmAsync(string space, params string[] arguments) =>
        Helm.RunAsync([.. arguments, "--kubeconfig", server.Kubeconfig, "--namespace", space]);

    private static IEnumerable<V1ClusterRole> BoundRoles(IReadOnlyList<object> objects) => objects.OfType<V1ClusterRole>()
        .Where(role => objects.OfType<V1ClusterRoleBinding>().Any(binding => binding.RoleRef.Name == role.Name()));

    private static async Task<List<object>> RenderAsync(string setting)
    {
        string[] settings = setting.Length == 0 ? [] : ["--set", setting];
        var text = await Helm.RunAsync(
            ["template", "raft-operator", Repository.Find("charts/raft-operator"), "--namespace", "raft-system", .. settings]);
        return KubernetesYaml.LoadAllFromString(text);
    }

    private static V1PodSpec Pod(List<object> objects) => objects.OfType<V1Deployment>().Single().Spec.Template.Spec;

    private static IEnumerable<string> Permissions(V1PolicyRule rule) =>
        from @group in rule.ApiGroups from resource in rule.Resources from verb in rule.Verbs select Permission(@group, resource, verb);

    private static IEnumerable<string> RequiredPermissions(Type controller)
    {
        var typed =
            from attribute in controller.GetCustomAttributes<EntityRbacAttribute>()
            from type in attribute.Entities
            let entity = type.GetCustomAttribute<KubernetesEntityAttribute>()!
            from verb in Verbs(attribute.Verbs)
            select Permission(entity.Group, entity.PluralName, verb);
        var named =
            from attribute in controller.GetCustomAttributes<GenericRbacAttribute>()
            from @group in attribute.Groups
            from resource in attribute.Resources
            from verb in Verbs(attribute.Verbs)
            select Permission(@group, resource, verb);
        return typed.Concat(named);
    }

    private static IEnumerable<string> Verbs(RbacVerb verbs) =>
        Enum.GetValues<RbacVerb>()
            .Where(verb => int.IsPow2((int)verb) && verbs.HasFlag(verb))
            .Select(verb => verb.ToString().ToLowerInvariant());

    private static string Permission(string? apiGroup, string resource, string verb) =>
        string.IsNullOrEmpty(apiGroup) ? $"{resource} {verb}" : $"{apiGroup}/{resource} {verb}";
}
