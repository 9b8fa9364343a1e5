// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;

namespace Raft.EndToEnd.Tests.Scenarios.Recovery;

/// <summary>Takes backups to OpenStack Swift and restores them.</summary>
public sealed class BackingUp(SampleCluster shared) : RecoveryScenario(shared)
{
    [Fact]
    [Trait("Scenario", "B1")]
    public async Task A_backup_captures_the_complete_state_without_restarts()
    {
        var restored = Track("restored");
        var source = await Sample.Membership.LeaderAsync();
        await source.Auth.UserAddAsync(new() { Name = "alice", Options = new() { NoPassword = true } });
        var lease = await source.Leases.LeaseGrantAsync(new() { TTL = 3600 });
        var session = await source.Sessions.OpenAsync(new() { TtlMs = 3_600_000 });
        var containers = await GetContainersAsync();
        Dictionary<string, string> writes = [];

        var outcome = await UnderLoadAsync("B1 back up to Swift", async client =>
        {
            await CreateSwiftStoreAsync();
            writes = Sample.Acknowledged.ToDictionary();
            await Schedule.ApplyAsync($"{References}, schedule: '@yearly', timeZone: Europe/Berlin");
            var name = (string)(await Schedule.WaitAsync("a backup", status => status["lastCompleted"] is not null))["lastCompleted"]!;
            await StartRestoreAsync(restored, $"name: {name}");
            var backup = await Backup(name).WaitForConditionAsync("Verified");

            var acknowledged = client.Record.GetRevisionBefore((DateTime)backup["startedAt"]!);
            Assert.InRange((long)backup["position"]!["revision"]!, acknowledged, long.MaxValue);
            await AssertRestoredAsync(restored, backup);
        });

        outcome.FailedNoWrite();
        Assert.Equal(containers, await GetContainersAsync());
        var member = await restored.Membership.LeaderAsync();
        Assert.Equal(["alice"], (await member.Auth.UserListAsync(new())).Users);
        Assert.Equal(lease.TTL, (await member.Leases.LeaseTimeToLiveAsync(new() { ID = lease.ID })).GrantedTTL);
        Assert.Equal(session.TtlMs, (await member.Sessions.KeepAliveAsync(new() { Session = session.Session })).TtlMs);
        await AssertContainsAsync("B1 use the restored cluster", restored, 1, writes);
    }

    [Fact]
    [Trait("Scenario", "B8")]
    [Trait("Scenario", "R2")]
    public Task Restore_fails_if_the_backup_is_damaged_or_too_new() => UnderLoadAsync("B8, R2 restore unusable backups", async _ =>
    {
        var bucket = await CreateSwiftStoreAsync();
        var restored = Track("restored");
        var older = await BackUpAsync("older");
        var path = (string)(await BackUpAsync("newer"))["path"]!;
        var manifestName = $"{path}/manifest.json";
        var manifest = JsonNode.Parse(await bucket.ReadAsync(manifestName))!;
        var dataName = $"{path}/{manifest["content"]!["data"]!["name"]}";

        var data = await bucket.ReadAsync(dataName);
        data[data.Length / 2] ^= 1;
        await bucket.WriteAsync(dataName, data);
        await Backup("newer").AnnotateAsync("raft.io/verify=1");
        await AssertRejectedAsync("name: newer", "BackupDamaged", dataName);
        await Backup("newer").WaitForConditionAsync("Verified", "False", message: dataName);
        await Backup("newer").WaitForEventAsync("BackupDamaged");

        await bucket.WriteAsync(manifestName, WithNewerFormat(manifestName, manifest));
        await AssertRejectedAsync("storeRef: {name: backups}", "VersionTooNew", "99.0.0");

        await StartRestoreAsync(restored, "name: older");
        await AssertRestoredAsync(restored, older);

        async Task AssertRejectedAsync(string source, string reason, string message)
        {
            await StartRestoreAsync(restored, source);
            var status = await Resource(restored).WaitForConditionAsync("BootstrapFailed", "True", reason, message);
            Assert.NotEqual(true, (bool?)status["bootstrapped"]);
            Assert.Null(status["leader"]);
        }
    });

    [Fact]
    [Trait("Scenario", "B11")]
    public Task The_store_reports_a_key_that_was_removed_too_early() => UnderLoadAsync("B11 rotate the encryption key", async _ =>
    {
        const string Old = "{name: keys, key: old}", New = "{name: keys, key: new}";
        await Sample.KubectlAsync(
            "create", "secret", "generic", "keys",
            $"--from-literal=old={RandomNumberGenerator.GetHexString(64)}", $"--from-literal=new={RandomNumberGenerator.GetHexString(64)}");
        var bucket = await CreateSwiftStoreAsync($"encryption: {{keySecretRef: {Old}}}");
        await BackUpAsync("encrypted");

        await Store.ApplyAsync($"{bucket.StoreSpec}, encryption: {{keySecretRef: {New}}}");
        await Store.WaitForConditionAsync("Reachable", "False", "KeyMissing");

        await Store.ApplyAsync($"{bucket.StoreSpec}, encryption: {{keySecretRef: {New}, previousKeySecretRefs: [{Old}]}}");
        await Backup("encrypted").AnnotateAsync("raft.io/verify=1");
        await Store.WaitForConditionAsync("Reachable");
        await Backup("encrypted").WaitForConditionAsync("Verified");
    });

    private static byte[] WithNewerFormat(string name, JsonNode manifest)
    {
        var content = manifest["content"]!;
        (content["formatVersion"], content["oldestReader"]) = (99, "99.0.0");
        manifest["sha256"] = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{name}\n{content.ToJsonString()}")));
        return Encoding.UTF8.GetBytes(manifest.ToJsonString());
    }

    private async Task<List<string>> GetContainersAsync() =>
        [.. (await Sample.Membership.PodsAsync()).SelectMany(pod => pod.Status.ContainerStatuses).Select(status => status.ContainerID)];
}
