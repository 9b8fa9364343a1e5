// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;

namespace Raft.Scripts.Tests;

/// <summary>
/// Verifies that the volume provisioner and the DNS controller of the test clusters recover from missed events and failed requests. A
/// missed PVC would keep a pod pending until the scenario times out.
/// </summary>
public sealed class ClusterAddOnTests : IDisposable
{
    /// <summary>This resync period exceeds the timeout of a test, so only a watch event triggers a reconciliation.</summary>
    private const string NoResync = "300";

    private const string Objects =
        """
        {"items": [
          {"kind": "PersistentVolumeClaim", "metadata": {"uid": "1", "namespace": "test", "name": "data"},
           "spec": {"storageClassName": "standard", "resources": {"requests": {"storage": "1Gi"}}}, "status": {"phase": "Pending"}},
          {"kind": "Service", "metadata": {"namespace": "test", "name": "client"}, "spec": {"clusterIP": "10.96.0.2"}}]}
        """;

    /// <summary>Simulates an API server on which the objects are created immediately after the first list request.</summary>
    private const string Kubectl =
        """
        case "$*" in
          get*--watch-only*) exec sleep 300 ;;
          get*--watch*) until [ -e "$STATE/listed" ]; do sleep 0.05; done; echo object; exec sleep 300 ;;
          get*) if [ -e "$STATE/listed" ]; then cat "$STATE/objects"; else echo '{"items": []}'; touch "$STATE/listed"; fi ;;
          create*) rm "$STATE/fail-once" 2> /dev/null && exit 1; cat > "$STATE/result" ;;
        esac
        """;

    private readonly SimulatedMachine _machine = new();

    public ClusterAddOnTests()
    {
        _machine.Install("kubectl", Kubectl, "tools");
        File.WriteAllText(_machine.PathOf("state/objects"), Objects);
    }

    [Fact]
    public Task Provisions_a_PVC_that_is_created_between_the_list_and_the_watch() =>
        RunUntilResultContainsAsync("name: pvc-1", NoResync, "volumes.sh", "volumes");

    [Fact]
    public Task Retries_provisioning_after_a_failed_request()
    {
        _machine.Set("listed");
        _machine.Set("fail-once");
        _machine.Install("kubectl", $"[[ $* != *--watch* ]] || exec sleep 300\n{Kubectl}", "tools");

        return RunUntilResultContainsAsync("name: pvc-1", resyncSeconds: "0.2", "volumes.sh", "volumes");
    }

    [Fact]
    public Task Publishes_a_service_that_is_created_between_the_list_and_the_watch() =>
        RunUntilResultContainsAsync("10.96.0.2 client.test.svc.cluster.local", NoResync, "name-records.sh", "result", "name-server.pid");

    public void Dispose() => _machine.Dispose();

    private async Task RunUntilResultContainsAsync(string expected, string resyncSeconds, string script, params string[] arguments)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "the add-ons run only on Linux");
        var result = _machine.PathOf("state/result");
        var path = SimulatedMachine.FullPath($"tests/EndToEnd/cluster/plain/{script}");
        var start = new ProcessStartInfo("bash", ["-c", "exec \"$@\" 2> errors", "bash", path, .. arguments])
        {
            WorkingDirectory = _machine.PathOf("state"),
            Environment =
            {
                ["PATH"] = $"{_machine.PathOf("tools")}:/usr/bin:/bin",
                ["STATE"] = _machine.PathOf("state"),
                ["RESYNC_SECONDS"] = resyncSeconds,
            },
        };
        using var process = Process.Start(start)!;
        try
        {
            await Until.TrueAsync(
                $"{script} has written '{expected}'",
                () => File.Exists(result) && File.ReadAllText(result).Contains(expected, StringComparison.Ordinal));
        }
        finally
        {
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync(TestContext.Current.CancellationToken);
            TestContext.Current.TestOutputHelper!.Write(File.ReadAllText(_machine.PathOf("state/errors")));
        }
    }
}
