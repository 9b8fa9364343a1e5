// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using Raft.Backup.Bolt;
using Raft.KeyValue.Ports;
using Raft.Node.Ports;
using Raft.Storage.Ordered;

namespace Raft.Backup;

/// <summary>
/// A snapshot in etcd's format (see <see cref="EtcdSnapshotExport"/>) or in the format of backups (see <see cref="SnapshotWriter"/>). Both
/// consist of 512-byte blocks and their SHA-256 checksum, which has been verified unless the user skipped the check.
/// </summary>
public sealed class SnapshotFile : IDisposable
{
    private const int BlockBytes = 512;
    private const int BufferBytes = 1 << 16;
    private const int TarMagicOffset = 257;

    private readonly string _path;
    private readonly FileStream _file;

    private SnapshotFile(string path, FileStream file, bool isEtcd, byte[] sha256) =>
        (_path, _file, IsEtcd, Sha256) = (path, file, isEtcd, Convert.ToHexStringLower(sha256));

    /// <summary>Whether the file is in etcd's format.</summary>
    public bool IsEtcd { get; }

    /// <summary>SHA-256 checksum of the content.</summary>
    public string Sha256 { get; }

    /// <summary>Size of the file in bytes.</summary>
    public long LengthBytes => _file.Length;

    /// <summary>Opens a file and verifies its SHA-256 checksum.</summary>
    /// <param name="skipHashCheck">Whether to accept a file with a wrong or missing SHA-256 checksum.</param>
    /// <exception cref="SnapshotException">The file is not a snapshot, or it is damaged.</exception>
    public static async Task<SnapshotFile> OpenAsync(string path, bool skipHashCheck)
    {
        FileStream file;
        try
        {
            file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.Read);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new SnapshotException($"Cannot read the snapshot '{path}': {error.Message}", error);
        }

        try
        {
            return new SnapshotFile(path, file, await IsEtcdAsync(path, file), await VerifyAsync(path, file, skipHashCheck));
        }
        catch
        {
            await file.DisposeAsync();
            throw;
        }
    }

    /// <summary>Loads the data into an empty store.</summary>
    /// <exception cref="SnapshotException">The content is invalid.</exception>
    public async Task LoadAsync(RocksStore store, CancellationToken cancellationToken)
    {
        if (IsEtcd)
        {
            Import(store, cancellationToken);
            return;
        }

        using var received = store.Begin();
        await UnpackAsync(received);
        store.Install(received);
    }

    /// <summary>Loads a file in etcd's format into memory. Tiny records need up to ten times their size in the file.</summary>
    /// <exception cref="SnapshotException">The content is invalid.</exception>
    public IOrderedStore LoadIntoMemory()
    {
        var records = new ImportedRecords();
        Import(records, CancellationToken.None);
        return records;
    }

    /// <summary>Extracts the snapshot files into a staging directory.</summary>
    /// <exception cref="SnapshotException">The archive is invalid.</exception>
    public Task UnpackAsync(IReceivedSnapshot received)
    {
        _file.Position = 0;
        return SnapshotReader.UnpackAsync(_file, received, skipHashCheck: true, CancellationToken.None);
    }

    public void Dispose() => _file.Dispose();

    private void Import(IOrderedStore store, CancellationToken cancellationToken)
    {
        try
        {
            EtcdSnapshotImport.Run(_file, store, cancellationToken);
        }
        catch (InvalidDataException error)
        {
            throw new SnapshotException($"Cannot import the snapshot '{_path}': {error.Message}", error);
        }
    }

    /// <exception cref="SnapshotException">The file is not in either format.</exception>
    private static async Task<bool> IsEtcdAsync(string path, FileStream file)
    {
        var start = new byte[BlockBytes];
        await file.ReadAtLeastAsync(start, start.Length, throwOnEndOfStream: false);
        var isEtcd = EtcdSnapshotImport.IsEtcdSnapshot(start);
        return isEtcd || start.AsSpan(TarMagicOffset).StartsWith("ustar"u8)
            ? isEtcd
            : throw new SnapshotException($"'{path}' is not a snapshot of this server or of etcd, or its first bytes are damaged.");
    }

    private static async Task<byte[]> VerifyAsync(string path, FileStream file, bool skipHashCheck)
    {
        var hasHash = file.Length % BlockBytes == SHA256.HashSizeInBytes;
        if (!hasHash && !skipHashCheck)
        {
            throw new SnapshotException(
                $"'{path}' is incomplete: the SHA-256 at its end is missing. --skip-hash-check accepts it anyway.");
        }

        file.Position = 0;
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var buffer = new byte[BufferBytes];
        for (var left = file.Length - (hasHash ? SHA256.HashSizeInBytes : 0); left > 0;)
        {
            var read = await file.ReadAsync(buffer.AsMemory(0, (int)Math.Min(left, buffer.Length)));
            if (read == 0)
            {
                throw new SnapshotException($"'{path}' was truncated while it was being read.");
            }

            hash.AppendData(buffer, 0, read);
            left -= read;
        }

        var (actual, expected) = (hash.GetHashAndReset(), new byte[SHA256.HashSizeInBytes]);
        var whole = hasHash && await file.ReadAtLeastAsync(expected, expected.Length, throwOnEndOfStream: false) == expected.Length
            && actual.AsSpan().SequenceEqual(expected);
        return whole || skipHashCheck
            ? actual
            : throw new SnapshotException(
                $"'{path}' is damaged: its content has the SHA-256 {Convert.ToHexStringLower(actual)}, expected "
                + $"{Convert.ToHexStringLower(expected)}.");
    }
}
