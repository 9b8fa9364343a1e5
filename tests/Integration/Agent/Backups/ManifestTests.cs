// SPDX-License-Identifier: Apache-2.0

using System.Text;
using System.Text.Json.Nodes;
using Raft.Agent.Layout;
using Raft.Agent.Tests.Harness;
using Raft.Agent.Tests.Stores;
using Raft.AgentApi;

namespace Raft.Agent.Tests.Backups;

[Trait("Starts", "nothing")]
public sealed class ManifestTests
{
    private const string Name = "manifest.json";

    private static readonly BackupManifest Manifest = SampleBackups.Create(1, DateTimeOffset.UnixEpoch).Manifest;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Changing_any_byte_is_reported_as_damage(bool encrypted)
    {
        await using var bucket = await TestBucket.CreateAsync(StoreKind.Volume);
        using var repository = new BackupRepository(bucket.Open(), encrypted ? new(bucket.CreateKeyFile(), []) : null);
        var original = await repository.SealAsync(Name, Manifest, default);

        for (var position = 0; position < original.Length; position++)
        {
            var changed = original.ToArray();
            changed[position] ^= (byte)(1 << (position % 8));
            await AssertDamagedAsync(bucket, repository, changed);
        }
    }

    [Fact]
    public async Task A_manifest_cannot_be_forged_without_the_key()
    {
        await using var bucket = await TestBucket.CreateAsync(StoreKind.Volume);
        using var owner = new BackupRepository(bucket.Open(), new(bucket.CreateKeyFile(), []));
        using var attacker = new BackupRepository(bucket.Open(), encryption: null);
        var seal = JsonNode.Parse(await owner.SealAsync(Name, Manifest, default))!["seal"];
        var forged = await attacker.SealAsync(Name, Manifest with { Revision = 2 }, default);

        var withoutSeal = await AssertDamagedAsync(bucket, owner, forged);
        var withOldSeal = await AssertDamagedAsync(bucket, owner, [.. forged[..^1], .. Encoding.UTF8.GetBytes($",\"seal\":\"{seal}\"}}")]);

        Assert.Contains("not authenticated", withoutSeal, StringComparison.Ordinal);
        Assert.Contains("changed after it had been sealed", withOldSeal, StringComparison.Ordinal);
    }

    private static async Task<string> AssertDamagedAsync(TestBucket bucket, BackupRepository repository, byte[] document)
    {
        await File.WriteAllBytesAsync(Path.Combine(bucket.Settings.Volume!.Path, Name), document);
        var error = await Assert.ThrowsAnyAsync<Exception>(() => repository.FindDocumentAsync<BackupManifest>(Name, default));
        Assert.Equal(AgentFailureReason.BackupDamaged, error.ToFailure().Reason);
        return error.Message;
    }
}
