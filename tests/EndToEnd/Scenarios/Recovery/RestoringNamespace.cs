// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Nodes;
using Raft.EndToEnd.Tests.Backups;
using Raft.EndToEnd.Tests.Environment;

namespace Raft.EndToEnd.Tests.Scenarios.Recovery;

/// <summary>Recreates a namespace on its volumes as Velero does: in its order, and without UIDs, owner references and status.</summary>
public sealed class RestoringNamespace(SampleCluster shared) : RecoveryScenario(shared)
{
    private const string Kinds = "pvc,serviceaccounts,secrets,pods,replicasets,services,deployments,networkpolicies,pdb,"
        + "raftbackups,raftbackupschedules,raftbackupstores,raftclusters,raftusers,statefulsets";

    private const string UserSpec = "clusterRef: {name: sample}, permissions: [{prefix: app/, access: ReadWrite}]";

    [Fact]
    public async Task Users_and_backups_survive_and_the_store_alone_restores_the_cluster()
    {
        try
        {
            await Sample.PatchAsync("""{"auth": {"enabled": true}, "networkPolicy": {"enabled": true}}""");
            await BackupGuide.RunAsync("Create a store");
            await Schedule.ApplyAsync($"{References}, schedule: '@yearly', archiving: {{enabled: true}}");
            await CreateUserAsync("app", UserSpec);
            await CreateUserAsync("login", $"{UserSpec}, authentication: Password");
            await CreateUserAsync("former", UserSpec);
            await Sample.KubectlAsync("delete", "raftuser", "former", "--cascade=foreground");
            await User("former").ApplyAsync(UserSpec);
            await PutAsync("app");
            var backup = await BackUpAsync("first");
            await Schedule.WaitForConditionAsync("Verified");

            await RecreateNamespaceAsync();

            await Sample.KubectlAsync(
                "wait", "raftclusters,raftusers,raftbackupstores,raftbackupschedules,raftbackups", "--all", "--for=condition=Ready",
                "--timeout=4m");
            Assert.Equal("app/app\nvalue\n", await Sample.PluginAsync("get", "app/app", "--secret", "saved-app"));
            await PutAsync("login");
            Assert.Contains("permission denied", (await Assert.ThrowsAsync<CommandFailedException>(() => PutAsync("former"))).Message);
            Assert.Equal($"{backup["path"]}", $"{(await Backup("first").GetStatusAsync())["path"]}");
            Assert.Null((await Resource(Sample).GetStatusAsync())["access"]!["problem"]);
            await WaitUntilArchivedAsync();

            await Sample.KubectlAsync("delete", "raftusers", "--all");
            await DiscardSampleAsync();
            await Sample.KubectlAsync("delete", "raftbackupschedules,raftbackups", "--all");
            var copy = Track("sample-restored");
            Assert.Matches("backups .* sample ", await Sample.PluginAsync("backups"));
            await Sample.PluginAsync("restore", "--image", $"{Environment.Registry}/raft-datastore:{Environment.FirstTag}");
            Assert.Equal("app/login\nvalue\n", await copy.PluginAsync("get", "app/login"));
        }
        finally
        {
            await Sample.KubectlAsync("delete", "raftusers", "--all");
            await Sample.KubectlAsync("delete", "secrets", "saved-app", "saved-login", "saved-former", "--ignore-not-found");
            await DiscardSampleAsync();
        }
    }

    private static string Strip(JsonNode resource)
    {
        foreach (var field in new[] { "uid", "resourceVersion", "creationTimestamp", "generation", "ownerReferences" })
            resource["metadata"]!.AsObject().Remove(field);
        resource.AsObject().Remove("status");
        if (resource["spec"] is JsonObject spec && (string?)spec["clusterIP"] != "None")
            Array.ForEach(["clusterIP", "clusterIPs", "nodeName"], field => spec.Remove(field));
        return resource.ToJsonString();
    }

    private CustomResource User(string name) => new(Kubernetes, "RaftUser", name);

    private Task<string> PutAsync(string user) => Sample.PluginAsync("put", $"app/{user}", "value", "--secret", $"saved-{user}");

    /// <summary>Also saves a copy of the credentials, as an application that has read them does.</summary>
    private async Task CreateUserAsync(string name, string spec)
    {
        await User(name).ApplyAsync(spec);
        await User(name).WaitForConditionAsync("Ready", message: "permissions apply");
        var secret = await Kubernetes.GetJsonAsync("secret", $"{name}-credentials", "-n", Namespace);
        secret["metadata"] = new JsonObject { ["name"] = $"saved-{name}", ["namespace"] = Namespace };
        await Kubernetes.ApplyAsync(secret.ToJsonString());
    }

    private async Task RecreateNamespaceAsync()
    {
        var saved = (await Kubernetes.GetJsonAsync(Kinds, "-n", Namespace))["items"]!.AsArray().OfType<JsonNode>()
            .Where(one => (string?)one["metadata"]!["name"] != "default" && one["metadata"]!["deletionTimestamp"] is null)
            .Where(one => one["metadata"]!["labels"]?["job-name"] is null).ToList();
        var volumes = saved.Select(one => (string?)one["spec"]?["volumeName"]).OfType<string>().ToList();
        await PatchVolumesAsync("""{"persistentVolumeReclaimPolicy": "Retain"}""");
        await Kubernetes.KubectlAsync("delete", "namespace", Namespace, "--timeout=180s");
        await PatchVolumesAsync("""{"claimRef": {"uid": null, "resourceVersion": null}}""");
        Sample.Membership.Reset();

        await Environment.CreateNamespaceAsync(Namespace);
        foreach (var resource in saved)
        {
            // As in Velero, the controller binds the claim again, and an object that the operator has created in the meantime stays.
            resource["metadata"]!["annotations"]?.AsObject().Remove("pv.kubernetes.io/bind-completed");
            var error = await Record.ExceptionAsync(() => Command.RunAsync("kubectl", ["create", "-f", "-"], Strip(resource)));
            Assert.True(error is null || error.Message.Contains("AlreadyExists"), error?.Message);
        }

        await Sample.KubectlAsync("wait", "pvc", "--all", "--for=jsonpath={.status.phase}=Bound", "--timeout=1m");
        await PatchVolumesAsync("""{"persistentVolumeReclaimPolicy": "Delete"}""");

        Task PatchVolumesAsync(string spec) =>
            Kubernetes.KubectlAsync(["patch", "pv", .. volumes, "--type=merge", "--patch", $$"""{"spec": {{spec}} }"""]);
    }
}
