// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using Raft.Agent.Stores;
using Raft.AgentApi;
using ZstdSharp;

namespace Raft.Agent.Layout;

/// <summary>Reads and writes the objects of one full backup. The manifest is written last and deleted first.</summary>
internal sealed class BackupFolder(BackupRepository repository, BackupLocation location)
{
    private readonly string _prefix = location.BackupId.Length <= BackupLocation.IdLengthMax
        ? ObjectNames.GetPrefix(location)
        : throw new AgentException(
            AgentFailureReason.InvalidTask, $"The backup ID '{location.BackupId}' exceeds {BackupLocation.IdLengthMax} characters.");

    public string Uri => repository.Store.GetUri(_prefix.TrimEnd('/'));

    public string ManifestName => _prefix + ObjectNames.Manifest;

    private string MarkerName => _prefix + ObjectNames.Marker;

    public string GetName(BackupData data) => _prefix + data.Name;

    public async Task<BackupManifest?> FindManifestAsync(CancellationToken cancellationToken)
    {
        var manifest = await repository.FindDocumentAsync<BackupManifest>(ManifestName, cancellationToken);
        return manifest is null || (manifest.Hashes is [not null] or [not null, not null] && ObjectNames.IsComponent(manifest.Data.Name))
            ? manifest
            : throw ObjectFormat.Damaged(ManifestName, "its hashes or the name of its data are invalid");
    }

    public async Task<BackupManifest> ReadManifestAsync(CancellationToken cancellationToken) =>
        await FindManifestAsync(cancellationToken) ?? throw new AgentException(
            AgentFailureReason.BackupMissing,
            $"{repository.Store.GetUri(ManifestName)} does not exist. The backup has been deleted, or it was never completed.");

    /// <summary>Returns the snapshot. If the data does not match the manifest, the stream throws instead of reporting EOF.</summary>
    public async Task<Stream> OpenSnapshotAsync(BackupData data, CancellationToken cancellationToken) =>
        new CheckedSnapshotStream(await repository.OpenAsync(GetName(data), cancellationToken), GetName(data), data, repository.OnTransfer);

    /// <summary>Compresses, encrypts and uploads a snapshot. The name is random, so concurrent attempts never share an object.</summary>
    public async Task<BackupData> UploadAsync(IAsyncEnumerable<ReadOnlyMemory<byte>> snapshot, CancellationToken cancellationToken)
    {
        var name = ObjectNames.DataPrefix + RandomNumberGenerator.GetHexString(16, lowercase: true);
        using var checksum = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var bytes = 0L;
        var storedBytes = await repository.Store.UploadAsync(
            _prefix + name,
            stored => repository.Keys.EncryptAsync(_prefix + name, stored, CompressAsync, cancellationToken),
            cancellationToken);
        return new BackupData(name, bytes, Convert.ToHexStringLower(checksum.GetHashAndReset()), storedBytes, repository.Keys.CurrentKeyId);

        async Task CompressAsync(Stream destination)
        {
            using var compressor = new Compressor(ObjectFormat.CompressionLevel);
            var compressed = new CompressionStream(destination, compressor);
            await foreach (var chunk in snapshot.WithCancellation(cancellationToken))
            {
                checksum.AppendData(chunk.Span);
                bytes += chunk.Length;
                await compressed.WriteAsync(chunk, cancellationToken);
            }

            // Dispose only on success, because disposal writes the end of the zstd frame. After a failure, that write could hide the
            // original exception.
            await compressed.DisposeAsync();
        }
    }

    /// <summary>Completes the backup. If a concurrent attempt has already done so, returns the manifest of that attempt.</summary>
    public async Task<BackupManifest> PublishAsync(BackupManifest manifest, CancellationToken cancellationToken)
    {
        var document = await repository.SealAsync(ManifestName, manifest, cancellationToken);
        return await repository.Store.TryCreateAsync(ManifestName, document, cancellationToken)
            ? manifest
            : await ReadManifestAsync(cancellationToken);
    }

    /// <summary>Records the result of a verification.</summary>
    public async Task MarkAsync(StoredBackup backup, CancellationToken cancellationToken)
    {
        // Immutable buckets reject overwrites, so repeated verifications must not write the same result again.
        if (await ReadMarkerAsync(backup.Manifest, cancellationToken) == backup)
            return;

        var marker = new Marker(backup.Manifest.Data.Name, backup.Integrity, backup.DamagedLogIndex);
        await repository.Store.PutAsync(MarkerName, await repository.SealAsync(MarkerName, marker, cancellationToken), cancellationToken);
    }

    public async Task<StoredBackup> ReadMarkerAsync(BackupManifest manifest, CancellationToken cancellationToken)
    {
        try
        {
            var marker = await repository.FindDocumentAsync<Marker>(MarkerName, cancellationToken);
            if (marker?.Data == manifest.Data.Name)
                return new StoredBackup(location, manifest, marker.Result, marker.DamagedLogIndex);
        }
        catch (Exception error) when (error.IsUnreadableObject())
        {
            // Treat the backup as unverified. The next verification replaces the unreadable marker.
        }

        return new StoredBackup(location, manifest, BackupIntegrity.Unverified);
    }

    /// <summary>Deletes the backup and its unfinished uploads. Returns false if an object lock protects one of its objects.</summary>
    public async Task<bool> TryDeleteAsync(CancellationToken cancellationToken)
    {
        var store = repository.Store;
        if (await store.DeleteAsync(ManifestName, cancellationToken) == DeleteOutcome.Locked)
            return false;

        var isDeleted = true;
        foreach (var stored in await store.ListAsync(_prefix, cancellationToken).ToListAsync(cancellationToken))
            isDeleted &= await store.DeleteAsync(stored.Name, cancellationToken) == DeleteOutcome.Deleted;
        await store.AbortAbandonedUploadsAsync(_prefix, DateTimeOffset.MaxValue, cancellationToken);
        return isDeleted;
    }

    public BackupResult Describe(BackupManifest manifest) => new()
    {
        Uri = Uri,
        StartedAt = manifest.StartedAt,
        CompletedAt = manifest.CompletedAt,
        Term = (long)manifest.Term,
        LogIndex = (long)manifest.LogIndex,
        Revision = manifest.Revision,
        Keys = manifest.Hashes[0].Keys,
        Bytes = manifest.Data.Bytes,
        StoredBytes = manifest.Data.StoredBytes,
        Sha256 = manifest.Data.Sha256,
        Member = manifest.Hashes[0].Member,
        SoftwareVersion = manifest.SoftwareVersion,
    };

    private sealed record Marker(string Data, BackupIntegrity Result, ulong? DamagedLogIndex) : StoredDocument;
}
