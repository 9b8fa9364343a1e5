// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using Raft.Agent.Stores;
using ZstdSharp;

namespace Raft.Agent.Layout;

/// <summary>Decompresses a data object, and compares the result with the size and the checksum in the manifest.</summary>
internal sealed class CheckedSnapshotStream(Stream compressed, string name, BackupData expected, Action<long, long> onRead)
    : SequentialStream
{
    private readonly DecompressionStream _snapshot = new(compressed, leaveOpen: false);
    private readonly IncrementalHash _checksum = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private long _bytes;

    public override bool CanRead => true;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (buffer.IsEmpty)
            return 0;

        int read;
        try
        {
            read = await _snapshot.ReadAsync(buffer, cancellationToken);
        }
        catch (Exception error) when (error is ZstdException or EndOfStreamException)
        {
            throw ObjectFormat.Damaged(name, $"it cannot be decompressed: {error.Message}", error);
        }

        _checksum.AppendData(buffer.Span[..read]);
        onRead(_bytes += read, expected.Bytes);
        if (_bytes > expected.Bytes || (read == 0 && Convert.ToHexStringLower(_checksum.GetCurrentHash()) != expected.Sha256))
            throw ObjectFormat.Damaged(name, "its size or checksum differs from the manifest");
        return read;
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _snapshot.Dispose();
            _checksum.Dispose();
        }

        base.Dispose(disposing);
    }
}
