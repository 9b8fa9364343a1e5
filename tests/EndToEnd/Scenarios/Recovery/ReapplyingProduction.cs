// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Raft.EndToEnd.Tests.Backups;
using Raft.EndToEnd.Tests.Environment;

namespace Raft.EndToEnd.Tests.Scenarios.Recovery;

/// <summary>Deletes the namespace of <c>docs/examples/production.yaml</c>, and applies the same files again, as Git would.</summary>
public sealed class ReapplyingProduction(SampleCluster shared) : RecoveryScenario(shared)
{
    private readonly string _key = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
    private SwiftBucket _bucket = null!;
    private RaftClusterUnderTest _cluster = null!;

    public override async ValueTask InitializeAsync()
    {
        await DiscardSampleAsync();
        _bucket = await CreateSwiftStoreAsync();
        _cluster = Track("production");
    }

    [Fact]
    public async Task The_example_gets_its_data_back_and_without_its_restore_it_waits_for_one_of_two_commands()
    {
        var example = await ReadExampleAsync();
        var withoutRestore = Replace(example, @"^  bootstrap:.*\n(    .*\n)+", "");

        await ApplyAsync(withoutRestore);
        await _cluster.WaitUntilStableAsync(3);
        await WriteAndArchiveAsync("first");

        await ReapplyAsync(example);
        await _cluster.WaitUntilStableAsync(3);
        Assert.Equal("first", await ReadAsync());
        await Resource(_cluster).WaitForConditionAsync("DataRestored", message: "; later writes are lost");
        await new CustomResource(Kubernetes, "RaftUser", "orders").WaitForConditionAsync("Ready");
        await _cluster.PluginAsync("put", "orders/1", "paid", "--secret", "orders-credentials");
        await WriteAndArchiveAsync("second");

        await ReapplyAsync(withoutRestore);
        await AssertWaitsAsync();
        await _cluster.TakeActionAsync("RestoreBackup");
        await _cluster.WaitUntilStableAsync(3);
        Assert.Equal("second", await ReadAsync());

        await ReapplyAsync(withoutRestore);
        await AssertWaitsAsync();
        await _cluster.TakeActionAsync("StartEmpty");
        await _cluster.WaitUntilStableAsync(3);
        Assert.Equal("", await ReadAsync());

        // Without the approval, this is a cluster whose schedule has arrived too late.
        await _cluster.KubectlAsync("annotate", "raftcluster", _cluster.Name, "raft.io/approve-empty-start-");
        await Resource(_cluster).WaitForConditionAsync("EarlierBackups", "True", "NotRestored");
        var refusal = await Assert.ThrowsAsync<CommandFailedException>(() => _cluster.PluginAsync("restore", "--dry-run"));
        Assert.Contains("select one with --cluster-id", refusal.Message, StringComparison.Ordinal);
    }

    private static string Replace(string text, string pattern, string replacement)
    {
        Assert.Matches(new Regex(pattern, RegexOptions.Multiline), text);
        return Regex.Replace(text, pattern, replacement, RegexOptions.Multiline);
    }

    /// <summary>Sets the image and the bucket, as the guide says, and reduces the sizes.</summary>
    private async Task<string> ReadExampleAsync()
    {
        var text = await File.ReadAllTextAsync(Path.Combine(Kubernetes.Repository, "docs/examples/production.yaml"));
        text = Replace(text, "^  image: .*", $"  image: {Environment.Registry}/raft-datastore");
        text = Replace(text, "^  version: .*", $"  version: {Environment.FirstTag}");
        text = Replace(text, @"^    storageClassName: .*\n", "");
        text = Replace(text, "requests: .*", "requests: {cpu: 10m, memory: 64Mi}");
        text = Replace(text, "20Gi", "1Gi");
        text = Replace(text, @"^  s3:\n(    .*\n)+", $"  {_bucket.StoreSpec.Replace("name: swift", "name: backup-credentials")}\n");
        return Replace(text, "^metadata:$", $"metadata:\n  namespace: {Namespace}");
    }

    private async Task ApplyAsync(string manifest)
    {
        await Kubernetes.ApplyAsync(_bucket.SecretManifest.Replace("name: swift", "name: backup-credentials"));
        await _cluster.KubectlAsync("create", "secret", "generic", "backup-key-1", $"--from-literal=key={_key}");
        await Kubernetes.ApplyAsync(manifest);
    }

    private async Task ReapplyAsync(string manifest)
    {
        await Kubernetes.KubectlAsync("delete", "namespace", Namespace, "--timeout=240s");
        _cluster.Membership.Reset();
        await Environment.CreateNamespaceAsync(Namespace);
        await ApplyAsync(manifest);
    }

    private async Task WriteAndArchiveAsync(string value)
    {
        await _cluster.PluginAsync("put", "greeting", value);
        var now = DateTime.UtcNow;
        await new CustomResource(Kubernetes, "RaftBackupSchedule", "production")
            .WaitAsync($"an archive up to {now:O}", status => (DateTime?)status["recoverable"]?["to"] > now);
    }

    private async Task<string> ReadAsync()
    {
        var leader = await _cluster.Membership.LeaderAsync();
        var found = await leader.KeyValue.RangeAsync(new() { Key = Google.Protobuf.ByteString.CopyFromUtf8("greeting") });
        return found.Kvs.SingleOrDefault()?.Value.ToStringUtf8() ?? "";
    }

    private async Task AssertWaitsAsync()
    {
        await Resource(_cluster).WaitForConditionAsync("Stalled", "True", "EarlierBackups");
        await _cluster.KubectlAsync("wait", "--for=jsonpath={.status.replicas}=3", "raftcluster/production", "--timeout=2m");
        await _cluster.KubectlAsync("wait", "--for=jsonpath={.status.phase}=Running", "pod/production-0", "--timeout=2m");
        Assert.Contains("raft.io/approve-empty-start", await _cluster.KubectlAsync("describe", "raftcluster", _cluster.Name));
        Assert.Null((await Resource(_cluster).GetStatusAsync())["clusterId"]);
        Assert.Contains("Stalled:EarlierBackups", await _cluster.KubectlAsync("get", "raftclusters"));
    }
}
