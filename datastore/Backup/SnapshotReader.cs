// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.Formats.Tar;
using System.Security.Cryptography;
using System.Text;
using Raft.Node.Ports;

namespace Raft.Backup;

/// <summary>Reads a snapshot in a single pass and verifies the SHA-256 checksum at its end.</summary>
/// <remarks>
/// This class parses the tar headers itself. <see cref="TarReader"/> would allocate as much memory as an extended header specifies, and its
/// exceptions cannot be distinguished from those of the source stream.
/// </remarks>
internal sealed class SnapshotReader : IDisposable
{
    private const int BlockBytes = 512;
    private const int TypeOffset = 156;

    private static readonly Range NameField = ..100;
    private static readonly Range SizeField = 124..135;
    private static readonly Range MagicField = 257..262;

    private readonly Stream _source;
    private readonly CancellationToken _cancellationToken;
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly byte[] _buffer = ArrayPool<byte>.Shared.Rent(1 << 20);

    private SnapshotReader(Stream source, CancellationToken cancellationToken) =>
        (_source, _cancellationToken) = (source, cancellationToken);

    /// <summary>Extracts the output of <see cref="SnapshotWriter"/>.</summary>
    /// <exception cref="SnapshotException">The archive is damaged.</exception>
    public static async Task UnpackAsync(Stream source, IReceivedSnapshot received, bool skipHashCheck, CancellationToken cancellationToken)
    {
        using var reader = new SnapshotReader(source, cancellationToken);
        while (ParseHeader((await reader.ReadAsync(BlockBytes).ConfigureAwait(false)).Span) is var (name, size))
            await reader.ExtractAsync(name, size, received).ConfigureAwait(false);
        if (!skipHashCheck)
            await reader.CopyRestAsync(Stream.Null).ConfigureAwait(false);
        try
        {
            await received.CompleteAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (InvalidDataException error)
        {
            throw new SnapshotException(error.Message, error);
        }
    }

    /// <summary>Copies a snapshot in any format, without its checksum.</summary>
    /// <exception cref="SnapshotException">The checksum is wrong or missing.</exception>
    public static async Task CopyAsync(Stream source, Stream destination, CancellationToken cancellationToken)
    {
        using var reader = new SnapshotReader(source, cancellationToken);
        await reader.CopyRestAsync(destination).ConfigureAwait(false);
    }

    public void Dispose()
    {
        _hash.Dispose();
        ArrayPool<byte>.Shared.Return(_buffer);
    }

    /// <summary>Returns null for the empty block that ends the archive.</summary>
    private static (string Name, long Size)? ParseHeader(ReadOnlySpan<byte> header)
    {
        if (!header.ContainsAnyExcept((byte)0))
            return null;
        if (!header[MagicField].SequenceEqual("ustar"u8) || header[TypeOffset] != (byte)TarEntryType.RegularFile
            || header[SizeField].ContainsAnyExceptInRange((byte)'0', (byte)'7'))
        {
            throw new SnapshotException("The snapshot is damaged: it contains an entry that is not a regular file of a tar archive.");
        }

        return (
            Encoding.ASCII.GetString(header[NameField].TrimEnd((byte)0)), Convert.ToInt64(Encoding.ASCII.GetString(header[SizeField]), 8));
    }

    private async Task ExtractAsync(string name, long size, IReceivedSnapshot received)
    {
        // Write at least once, so that empty files are created too.
        var remaining = size;
        do
        {
            var data = await ReadAsync((int)Math.Min(remaining, _buffer.Length)).ConfigureAwait(false);
            remaining -= data.Length;
            try
            {
                await received.WriteAsync(name, data, _cancellationToken).ConfigureAwait(false);
            }
            catch (InvalidDataException error)
            {
                throw new SnapshotException(error.Message, error);
            }
        }
        while (remaining > 0);

        await ReadAsync((int)((BlockBytes - (size % BlockBytes)) % BlockBytes)).ConfigureAwait(false);
    }

    private async ValueTask<ReadOnlyMemory<byte>> ReadAsync(int count)
    {
        var data = await FillAsync(count).ConfigureAwait(false);
        if (data.Length < count)
            throw new SnapshotException("The snapshot is incomplete: it ends within the archive.");
        _hash.AppendData(data.Span);
        return data;
    }

    /// <summary>Both snapshot formats consist of whole blocks, so the bytes after the last block are the checksum.</summary>
    private async Task CopyRestAsync(Stream destination)
    {
        ReadOnlyMemory<byte> data, blocks;
        do
        {
            data = await FillAsync(_buffer.Length).ConfigureAwait(false);
            blocks = data[..^(data.Length % BlockBytes)];
            _hash.AppendData(blocks.Span);
            await destination.WriteAsync(blocks, _cancellationToken).ConfigureAwait(false);
        }
        while (data.Length == _buffer.Length);

        if (!data.Span[blocks.Length..].SequenceEqual(_hash.GetHashAndReset()))
            throw new SnapshotException("The snapshot is damaged: the SHA-256 checksum at its end is wrong or missing.");
    }

    private async ValueTask<ReadOnlyMemory<byte>> FillAsync(int count)
    {
        var data = _buffer.AsMemory(0, count);
        return data[..await _source.ReadAtLeastAsync(data, count, throwOnEndOfStream: false, _cancellationToken).ConfigureAwait(false)];
    }
}
