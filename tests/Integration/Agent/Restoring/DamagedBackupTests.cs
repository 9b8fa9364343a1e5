// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Agent.Layout;
using Raft.Agent.Tests.Harness;
using Raft.AgentApi;
using Raft.Protocol.V1;
using Xunit.Sdk;

namespace Raft.Agent.Tests.Restoring;

[Trait("Scenario", "B8")]
public sealed class DamagedBackupTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Damage_to_any_object_is_reported_by_name_and_fails_the_restore(bool encrypted)
    {
        await using var scenario = await BackupScenario.StartAsync();
        await using var destination = await RestoreDestination.StartAsync();
        scenario.Encryption = encrypted ? new(scenario.Bucket.CreateKeyFile(), []) : null;
        var older = await scenario.BackUpAsync("older");
        await scenario.Writers.WaitForWritesAsync();
        var newer = await scenario.BackUpAsync("newer");

        // Without an archive, the older backup cannot replace the newer one.
        foreach (var (name, other) in (await scenario.ListAsync("full/newer/")).Zip(await scenario.ListAsync("full/older/")))
            await DamageAsync(name, other, scenario.Named("newer"));

        var segments = await ArchiveAsync(scenario, newer);
        foreach (var segment in ScenarioSize.Select<SegmentName[]>([segments[^1]], [segments[0], segments[1], segments[^1]]))
            await DamageAsync($"{segment}", $"{segments[2]}", BackupScenario.Newest());
        var head = ChainHead.GetName(scenario.Location, segments[0].Chain);
        await DamageAsync(head, $"{scenario.Location}/full/older/manifest.json", BackupScenario.Newest());

        // With an archive, restoring from the older backup produces exactly the same state.
        File.Delete(scenario.GetPath(Assert.Single(await scenario.ListAsync("full/newer/data"))));
        var restored = await scenario.RestoreAsync(scenario.Named("newer"), destination);
        Assert.Equal((older.Uri, newer.Revision), (restored.Uri, restored.Revision));

        async Task DamageAsync(string name, string other, RestoreOrigin origin)
        {
            var path = scenario.GetPath(name);
            var original = await File.ReadAllBytesAsync(path);
            var flipped = original.ToArray();
            flipped[flipped.Length / 2] ^= 1;
            byte[][] variants = [flipped, original[..^1], [], await File.ReadAllBytesAsync(scenario.GetPath(other))];
            foreach (var content in variants)
            {
                await File.WriteAllBytesAsync(path, content);
                await ExpectAsync(origin, AgentFailureReason.BackupDamaged, name);
            }

            // The head contains no data, and it is legitimately absent if the archiver crashed after its first segment.
            File.Delete(path);
            var reason = ObjectNames.IsManifest(name) ? AgentFailureReason.BackupMissing : AgentFailureReason.BackupDamaged;
            if (Path.GetFileName(name) != ObjectNames.Head)
                await ExpectAsync(origin, reason, SegmentName.TryParse(name)?.Stem ?? name);
            await File.WriteAllBytesAsync(path, original);
        }

        async Task ExpectAsync(RestoreOrigin origin, AgentFailureReason reason, string name)
        {
            if (name.Contains("/log/", StringComparison.Ordinal))
                Assert.Contains(name, await FindLogDamageAsync(scenario, scenario.Verification("newer")), StringComparison.Ordinal);
            else
                await scenario.FailAsync(scenario.Verification("newer"), reason, name);
            await scenario.FailAsync(destination.CreateTask(scenario.Store, origin), reason, name);
            await destination.AssertUninitializedAsync();
        }
    }

    [Theory]
    [InlineData("data")]
    [InlineData("manifest")]
    public async Task A_restore_of_the_latest_state_never_returns_an_older_one_and_prints_the_command_for_that(string damaged)
    {
        await using var scenario = await BackupScenario.StartAsync();
        var older = await scenario.BackUpAsync("older");
        await scenario.Writers.WaitForWritesAsync();
        await scenario.BackUpAsync("newer");
        await File.AppendAllTextAsync(scenario.GetPath(Assert.Single(await scenario.ListAsync($"full/newer/{damaged}"))), "x");
        var (variables, file) = (CommandRun.VariablesOf(scenario), Path.Combine(scenario.Cluster.Folder, "latest.db"));

        var refusal = await CommandRun.OfAsync(
            variables, ["restore", file, "--bump-revision=0"], expected: AgentExitCodes.UnusableData);

        Assert.False(File.Exists(file));
        var command = refusal.Error.Split('`')[1].Split(' ');
        var run = await CommandRun.OfAsync(variables, [.. command[1..], "-o=json"]);
        Assert.Equal(older.Revision, (long)run.Json["restore"]!["revision"]!);
    }

    [Fact]
    public async Task A_missing_segment_only_prevents_restores_to_later_targets()
    {
        await using var scenario = await BackupScenario.StartAsync();
        await using var destination = await RestoreDestination.StartAsync();
        var backup = await scenario.BackUpAsync("first");
        var missing = (await ArchiveAsync(scenario, backup))[1];
        var revision = backup.Revision + (long)missing.First - backup.LogIndex;
        File.Delete(scenario.GetPath($"{missing}"));

        RecoveryPoint[] later = [new(LogIndex: (long)missing.First), new(Revision: revision), new(DateTimeOffset.UtcNow)];
        foreach (var origin in later.Select(BackupScenario.Newest))
        {
            var failure = await scenario.FailAsync(destination.CreateTask(scenario.Store, origin), AgentFailureReason.BackupDamaged);
            Assert.Equal((long)missing.First - 1, failure.ReachableIndex);
        }

        var restored = await scenario.RestoreAsync(BackupScenario.Newest(new(Revision: revision - 1)), destination);
        Assert.Equal(revision - 1, restored.Revision);
    }

    [Fact]
    [Trait("Scenario", "B13")]
    public async Task Only_the_hash_comparison_detects_an_intact_snapshot_with_the_wrong_content()
    {
        await using var scenario = await BackupScenario.StartAsync();
        await scenario.BackUpAsync("older");
        await scenario.Writers.WaitForWritesAsync();
        await scenario.BackUpAsync("newer");
        using var repository = scenario.OpenRepository();
        var source = new BackupFolder(repository, new(scenario.Location, "older"));
        var target = new BackupFolder(repository, new(scenario.Location, "newer"));
        await using var stale = await source.OpenSnapshotAsync((await source.ReadManifestAsync(default)).Data, default);
        var manifest = await target.ReadManifestAsync(default);
        await target.TryDeleteAsync(default);
        await target.PublishAsync(manifest with { Data = await target.UploadAsync(stale.ReadChunksAsync(default), default) }, default);

        await ExpectDamageAsync();
        await using var destination = await RestoreDestination.StartAsync();
        await scenario.FailAsync(
            destination.CreateTask(scenario.Store, BackupScenario.Newest()), AgentFailureReason.BackupDamaged, "/newer/data-");

        scenario.Safeguards = new WithoutHashComparison();
        await Assert.ThrowsAsync<EqualException>(ExpectDamageAsync);

        Task ExpectDamageAsync() => scenario.FailAsync(scenario.Verification("newer"), AgentFailureReason.BackupDamaged, "/newer/data-");
    }

    [Fact]
    [Trait("Scenario", "B13")]
    public async Task Detecting_a_segment_from_another_history_requires_the_hash_chain_or_a_running_member()
    {
        await using var scenario = await BackupScenario.StartAsync();
        await using var destination = await RestoreDestination.StartAsync();
        var name = (await ArchiveAsync(scenario, await scenario.BackUpAsync("first")))[1];
        using var repository = scenario.OpenRepository();
        var segment = await ArchiveSegment.ReadAsync(repository, name, default);
        segment.Entries[0].Data = new Command { Put = new() { Key = ByteString.CopyFromUtf8("foreign") } }.ToByteString();
        await segment.WriteAsync(repository, scenario.Location, default);
        File.Delete(scenario.GetPath($"{name}"));

        await ExpectDamageAsync();

        scenario.Safeguards = new WithoutHashChain();
        await Assert.ThrowsAsync<EqualException>(ExpectDamageAsync);
        Assert.NotNull(await FindLogDamageAsync(scenario, scenario.Verification("first") with { Members = scenario.Members }));

        Task ExpectDamageAsync() => scenario.FailAsync(
            destination.CreateTask(scenario.Store, BackupScenario.Newest()), AgentFailureReason.BackupDamaged, "another history");
    }

    [Fact]
    public async Task Damage_before_the_verified_backup_is_reported_once_and_shortens_the_recoverable_range()
    {
        await using var scenario = await BackupScenario.StartAsync();
        var damaged = $"{(await ArchiveAsync(scenario, await scenario.BackUpAsync("first")))[1]}";
        var second = await scenario.BackUpAsync("second");
        await scenario.BackUpAsync("third");
        await File.AppendAllTextAsync(scenario.GetPath(damaged), "x");

        Assert.Contains(damaged, await FindLogDamageAsync(scenario, scenario.Verification("second")), StringComparison.Ordinal);
        Assert.Null(await FindLogDamageAsync(scenario, scenario.Verification("third")));
        Assert.Equal(second.CompletedAt, (await scenario.SucceedAsync(scenario.Retention(new(Last: 3)))).Retention!.RecoverableFrom);
    }

    private static async Task<string?> FindLogDamageAsync(BackupScenario scenario, VerifyTask task) =>
        (await scenario.SucceedAsync(task)).Verification!.LogDamage;

    /// <summary>Archives at least four segments after a backup, stops all writes, and returns these segments.</summary>
    private static async Task<List<SegmentName>> ArchiveAsync(BackupScenario scenario, BackupResult backup)
    {
        await using (var archiver = scenario.StartArchiver())
        {
            await Until.TrueAsync("four segments follow the backup", async () => (await ListAsync()).Count >= 4);
            await scenario.Writers.StopAsync();
            await scenario.WaitUntilArchivedAsync(archiver);
        }

        return await ListAsync();

        async Task<List<SegmentName>> ListAsync() =>
        [
            .. (await scenario.ListAsync("log/")).Select(SegmentName.TryParse).OfType<SegmentName>()
                .Where(name => name.First > (ulong)backup.LogIndex),
        ];
    }

    private sealed class WithoutHashComparison : BackupSafeguards
    {
        public override IEnumerable<StateHashes> GetExpectedHashes(BackupManifest manifest) => [];
    }

    private sealed class WithoutHashChain : BackupSafeguards
    {
        public override bool ContinuesChain(ChainPosition expected, ChainPosition actual) => true;
    }
}
