// SPDX-License-Identifier: Apache-2.0

namespace Raft.Scripts.Tests;

/// <summary>Tests `make up` and `make down` on a machine with Docker.</summary>
[Trait("Starts", "processes")]
public sealed class UpTests : IDisposable
{
    private readonly SimulatedMachine _machine = new();

    public void Dispose() => _machine.Dispose();

    [Fact]
    public async Task Runs_without_root_and_without_the_dotnet_sdk()
    {
        var (exitCode, output) = await _machine.UpAsync();

        Assert.True(exitCode == 0, output);
        Assert.Contains("The datastore is available", output);
        Assert.Contains(
            _machine.Calls,
            call => call.StartsWith("docker build", StringComparison.Ordinal) && call.Contains("datastore/Server/Dockerfile"));
        Assert.Contains(_machine.Calls, call => call.Contains("/v3/kv/range"));
    }

    [Fact]
    public async Task Enables_backups_with_the_agent_image_that_it_loaded()
    {
        await _machine.UpAsync();

        var saved = _machine.Calls.Single(call => call.Contains("docker save") && call.Contains("/raft-agent:"));
        Assert.Contains(
            $"backups.enabled=true,backups.agentImage.repository=localhost/raft-agent,backups.agentImage.tag={saved.Split(':')[^1]} ",
            _machine.Calls.Single(call => call.Contains("helm upgrade")));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Recommends_only_programs_that_the_machine_has(bool hasEtcdctl)
    {
        if (hasEtcdctl)
            _machine.Install("etcdctl", "");

        var (exitCode, output) = await _machine.UpAsync();

        Assert.True(exitCode == 0, output);
        Assert.DoesNotContain("\n  kubectl raft", output);
        Assert.Equal(hasEtcdctl, output.Contains("etcdctl"));
    }

    [Fact]
    public async Task Succeeds_without_curl()
    {
        _machine.Remove("curl");

        var (exitCode, output) = await _machine.UpAsync();

        Assert.True(exitCode == 0, output);
        Assert.Contains("no value is written", output);
    }

    /// <summary>Regression test: Docker assigns a new image ID on every build, so every run used to roll out new images.</summary>
    [Fact]
    public async Task A_second_run_without_changes_does_not_reload_images_or_change_versions()
    {
        await _machine.UpAsync();
        var versions = Versions();
        _machine.ForgetCalls();

        var (exitCode, output) = await _machine.UpAsync();

        Assert.True(exitCode == 0, output);
        Assert.Equal(versions, Versions());
        Assert.DoesNotContain(
            _machine.Calls, call => call.StartsWith("docker save", StringComparison.Ordinal) || call.Contains("images import"));
        Assert.DoesNotContain(_machine.Calls, call => call.Contains("create cluster"));
    }

    [Fact]
    public async Task A_second_run_works_offline()
    {
        await _machine.UpAsync();
        _machine.Set("is-offline");
        _machine.ChangeContent("raft-datastore", "second");

        var (exitCode, output) = await _machine.UpAsync();

        Assert.True(exitCode == 0, output);
    }

    [Fact]
    public async Task A_server_change_updates_the_members_but_not_the_operator()
    {
        await _machine.UpAsync();
        var (operatorBefore, serverBefore) = Versions();
        _machine.ForgetCalls();
        _machine.ChangeContent("raft-datastore", "second");

        var (exitCode, output) = await _machine.UpAsync();

        Assert.True(exitCode == 0, output);
        var (operatorAfter, serverAfter) = Versions();
        Assert.Equal(operatorBefore, operatorAfter);
        Assert.NotEqual(serverBefore, serverAfter);
        Assert.Contains(
            _machine.Calls,
            call => call.Contains($"docker save") && call.EndsWith($"raft-datastore:{serverAfter}", StringComparison.Ordinal));
    }

    /// <summary>
    /// `make up` prints the path of a file that sets KUBECONFIG; a later `make up` or `make down` in the same shell must act on the same
    /// cluster.
    /// </summary>
    [Fact]
    public async Task Ignores_the_cluster_selected_by_kubeconfig()
    {
        const string Production = "KUBECONFIG=/production";

        var (exitCode, output) = await _machine.UpAsync(Production);

        Assert.True(exitCode == 0, output);
        Assert.DoesNotContain(_machine.Calls, call => call.StartsWith(Production, StringComparison.Ordinal) && !call.Contains(" version "));
        await _machine.DownAsync(Production);
        Assert.Contains("docker stop raft-control-plane raft-worker raft-worker2 raft-worker3", _machine.Calls);
    }

    [Fact]
    public async Task Prints_the_name_of_a_user_provided_cluster_first_and_pushes_to_its_registry()
    {
        var (exitCode, output) = await _machine.UpAsync(
            "RAFT_CLUSTER=given", "KUBECONFIG=/production", "RAFT_REGISTRY=registry.example.com/team");

        Assert.True(exitCode == 0, output);
        Assert.Contains("production at https://production.example.com", output);
        Assert.True(
            output.IndexOf("production at", StringComparison.Ordinal) < output.IndexOf(
                "installing the operator", StringComparison.Ordinal));
        var image = $"registry.example.com/team/raft-datastore:{Versions().Server}";
        Assert.Contains($"docker push {image}", _machine.Calls);
        Assert.Contains("image: registry.example.com/team/raft-datastore", _machine.Sample);
        Assert.DoesNotContain(_machine.Calls, call => call.StartsWith("kind", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_user_provided_cluster_requires_a_registry()
    {
        var (exitCode, output) = await _machine.UpAsync("RAFT_CLUSTER=given", "KUBECONFIG=/production");

        Assert.Equal(1, exitCode);
        Assert.Contains("RAFT_REGISTRY must name a registry", output);
        Assert.DoesNotContain(_machine.Calls, call => call.Contains("helm upgrade") || call.Contains("docker build"));
    }

    [Fact]
    public async Task Make_down_keeps_the_nodes_and_make_up_restarts_them()
    {
        await _machine.UpAsync();

        var (exitCode, output) = await _machine.DownAsync();

        Assert.True(exitCode == 0, output);
        Assert.DoesNotContain(_machine.Calls, call => call.Contains("delete cluster"));
        _machine.ForgetCalls();
        (exitCode, output) = await _machine.UpAsync();
        Assert.True(exitCode == 0, output);
        Assert.Equal(
            ["raft-control-plane", "raft-worker", "raft-worker2", "raft-worker3"],
            _machine.Calls
                .Where(call => call.StartsWith("docker start ", StringComparison.Ordinal))
                .Select(call => call["docker start ".Length..]));
        Assert.DoesNotContain(_machine.Calls, call => call.Contains("create cluster"));
    }

    [Fact]
    public async Task Make_down_with_WIPE_deletes_the_nodes()
    {
        await _machine.UpAsync();

        var (exitCode, output) = await _machine.DownAsync("WIPE=1");

        Assert.True(exitCode == 0, output);
        Assert.Contains(_machine.Calls, call => call.StartsWith("kind delete cluster --name raft", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("WIPE=0")]
    [InlineData("WIPE=false")]
    public async Task Make_down_keeps_the_data_unless_WIPE_is_1(string setting)
    {
        await _machine.UpAsync();

        await _machine.DownAsync(setting);

        Assert.DoesNotContain(_machine.Calls, call => call.Contains("delete cluster"));
        Assert.True(File.Exists(_machine.PathOf("repository/.run/up/env")));
    }

    [Fact]
    public async Task Stops_if_the_user_selects_another_context_during_the_build()
    {
        _machine.Intercept("kubectl", """if [ "$1" = config ] && grep -q 'docker build' "$STATE/calls"; then echo other; exit; fi""");

        var (exitCode, output) = await _machine.UpAsync("RAFT_CLUSTER=given", "RAFT_REGISTRY=registry.example.com");

        Assert.Equal(1, exitCode);
        Assert.Contains("the context of kubectl has changed", output);
        Assert.DoesNotContain(_machine.Calls, call => call.Contains("helm upgrade"));
    }

    /// <summary>Reapplying the example manifest would remove any members that the user has added.</summary>
    [Fact]
    public async Task A_failed_lookup_does_not_overwrite_the_existing_sample_cluster()
    {
        await _machine.UpAsync();
        _machine.ForgetCalls();
        _machine.Intercept("kubectl", """if [ "$2" = raftcluster ] && mkdir "$STATE/failed"; then exit 1; fi""");

        await _machine.UpAsync();

        Assert.DoesNotContain(_machine.Calls, call => call.Contains("kubectl apply"));
    }

    [Fact]
    public async Task Prints_progress_while_the_sample_has_no_status()
    {
        _machine.Intercept("kubectl", """if [[ $* == *.status.phase* ]] && mkdir "$STATE/asked"; then echo '1||||'; exit; fi""");

        var (_, output) = await _machine.UpAsync();

        Assert.Contains("waiting for the operator", output);
    }

    [Fact]
    public async Task Waits_before_retrying_a_failed_write()
    {
        _machine.Intercept("curl", """if mkdir "$STATE/failed"; then exit 35; fi""");
        _machine.Remove("sleep");
        _machine.Install("sleep", """echo "sleep $1" >> "$STATE/calls"; exec /bin/sleep "$1" """);

        var (exitCode, output) = await _machine.UpAsync();

        Assert.True(exitCode == 0, output);
        Assert.Contains("sleep 1", _machine.Calls);
    }

    [Fact]
    public async Task Reports_all_missing_prerequisites_together_and_changes_nothing()
    {
        _machine.Remove("docker", "kind", "kubectl", "helm");

        var (exitCode, output) = await _machine.UpAsync();

        Assert.Equal(1, exitCode);
        foreach (var tool in new[] { "docker", "kind", "kubectl", "helm" }) Assert.Matches($"(?m)^  {tool} +https://", output);
        Assert.Empty(_machine.Calls);
    }

    [Fact]
    public async Task Fetches_kubectl_and_helm_if_micromamba_is_installed()
    {
        await _machine.ShellAsync("""mkdir "$STATE/bin" && mv "$PATH/kubectl" "$PATH/helm" "$STATE/bin" """);
        _machine.Install("micromamba", """while [ "$1" != --prefix ]; do shift; done; mkdir "$2" && cp -R "$STATE/bin" "$2" """);

        var (exitCode, output) = await _machine.UpAsync();

        Assert.True(exitCode == 0, output);
    }

    [Fact]
    public async Task Reports_that_kind_is_missing_instead_of_using_another_cluster_type()
    {
        _machine.Remove("kind");
        _machine.Set("is-root");
        _machine.Install("apt-get", "exit 1");
        _machine.Install("dotnet", "exit 1");

        var (exitCode, output) = await _machine.UpAsync();

        Assert.Equal(1, exitCode);
        Assert.Matches("(?m)^  kind +https://", output);
        Assert.DoesNotContain("building", output);
    }

    [Fact]
    public async Task Reports_that_docker_is_not_running()
    {
        _machine.Set("docker-is-stopped");

        var (exitCode, output) = await _machine.UpAsync();

        Assert.Equal(1, exitCode);
        Assert.Contains("docker    is installed but does not respond", output);
    }

    /// <summary>
    /// On Debian, root can run the cluster without Docker. That mode is the default only if this machine has no Docker engine.
    /// </summary>
    [Theory]
    [InlineData(true, "kind")]
    [InlineData(false, "plain")]
    public async Task Cluster_selection_distinguishes_a_stopped_docker_engine_from_a_missing_one(bool hasEngine, string expected)
    {
        _machine.Set("is-root");
        _machine.Set("docker-is-stopped");
        _machine.Install("apt-get", "exit 1");
        _machine.Install("dotnet", "exit 1");
        if (hasEngine) _machine.Install("dockerd", "exit 1");

        var (_, output) = await _machine.RunAsync("operator/deploy/cluster/cluster", ["which"]);

        Assert.Equal(expected, output.Trim());
    }

    [Theory]
    [InlineData("Client Version: v1.32.4-dispatcher")]
    [InlineData("Client Version: v0.0.0-master+$Format:%H$")]
    public async Task Supports_vendor_builds_of_kubectl(string version)
    {
        _machine.KubectlVersion = version;

        var (exitCode, output) = await _machine.UpAsync();

        Assert.True(exitCode == 0, output);
    }

    /// <summary>Version managers put a wrapper on PATH even if the tool itself is not installed.</summary>
    [Fact]
    public async Task Reports_a_broken_kubectl()
    {
        _machine.KubectlVersion = null;

        var (exitCode, output) = await _machine.UpAsync();

        Assert.Equal(1, exitCode);
        Assert.Contains("  kubectl   does not work: ", output);
    }

    [Theory]
    [InlineData("v3.19.2+g1234567", true)]
    [InlineData("v4.0.1+g1234567", true)]
    [InlineData("v2.17.0+g1234567", false)]
    public async Task Supports_helm_3_and_4(string version, bool isSupported)
    {
        _machine.HelmVersion = version;

        var (exitCode, output) = await _machine.RunAsync("operator/deploy/cluster/cluster", ["check"]);

        Assert.Equal(isSupported, exitCode == 0);
        if (!isSupported) Assert.Contains("version 3 or 4 is required", output);
    }

    /// <summary>An earlier run may have downloaded kubectl and helm before the user installed their own versions.</summary>
    [Fact]
    public async Task Prefers_tools_installed_by_the_user()
    {
        var fetched = _machine.PathOf("home/.cache/raft/conda-forge/helm");
        Directory.CreateDirectory(fetched);
        File.Copy("/bin/false", Path.Combine(fetched, "helm"));

        var (exitCode, output) = await _machine.UpAsync();

        Assert.True(exitCode == 0, output);
        Assert.DoesNotContain(
            "PATH=", await File.ReadAllTextAsync(_machine.PathOf("repository/.run/up/env"), TestContext.Current.CancellationToken));
    }

    [Theory]
    [InlineData("kind", "raft")]
    [InlineData("given", "raft")]
    [InlineData("plain", "sqlite")]
    public async Task Rejects_a_store_that_the_cluster_does_not_support(string cluster, string store)
    {
        var (exitCode, output) = await _machine.UpAsync($"RAFT_CLUSTER={cluster}", "RAFT_REGISTRY=registry.example.com", $"STORE={store}");

        Assert.Equal(1, exitCode);
        Assert.Contains($"STORE must be etcd, or raft with RAFT_CLUSTER=plain; got {store}", output);
    }

    [Fact]
    public async Task Rejects_changing_the_store_of_an_existing_cluster()
    {
        var state = _machine.PathOf("home/.cache/raft-kubernetes/run");
        Directory.CreateDirectory(state);
        await File.WriteAllTextAsync(Path.Combine(state, "store"), "etcd\n", TestContext.Current.CancellationToken);

        var (exitCode, output) = await _machine.UpAsync("RAFT_CLUSTER=plain", "STORE=raft");

        Assert.Equal(1, exitCode);
        Assert.Contains("the cluster was created with STORE=etcd", output);
    }

    /// <summary>Returns the operator and datastore image tags that the last run installed.</summary>
    private (string Operator, string Server) Versions()
    {
        var installation = _machine.Calls.Last(call => call.Contains("helm upgrade"));
        var start = installation.IndexOf("image.tag=", StringComparison.Ordinal) + "image.tag=".Length;
        var sample = _machine.Sample.Split('"');
        return (installation[start..installation.IndexOf(' ', start)], sample.Last(
            part => part.StartsWith("dev-", StringComparison.Ordinal)));
    }
}
