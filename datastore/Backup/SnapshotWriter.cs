// SPDX-License-Identifier: Apache-2.0

using System.Formats.Tar;
using System.Security.Cryptography;
using Raft.Node.Ports;

namespace Raft.Backup;

/// <summary>Writes a snapshot as a stream: a tar archive (ustar) of its files, followed by the SHA-256 checksum of the archive.</summary>
public static class SnapshotWriter
{
    public const int ChunkBytes = 32 * 1024;
    private const int TarBlockBytes = 512;

    /// <summary>Computes the size of the archive in bytes.</summary>
    public static long ArchiveBytes(IStateSnapshot snapshot) =>
        snapshot.Files
            .Sum(file => TarBlockBytes + ((file.LengthBytes + TarBlockBytes - 1) / TarBlockBytes * TarBlockBytes)) + (2 * TarBlockBytes);

    /// <param name="sendAsync">Sends a chunk. The second argument is the number of bytes that follow it.</param>
    public static async Task WriteAsync(IStateSnapshot snapshot, Func<byte[], long, Task> sendAsync)
    {
        var chunks = new ChunkStream(ArchiveBytes(snapshot) + SHA256.HashSizeInBytes, sendAsync);
        await using (var tar = new TarWriter(chunks, TarEntryFormat.Ustar, leaveOpen: true))
        {
            foreach (var (path, _) in snapshot.Files)
            {
                await using var file = snapshot.OpenFile(path);
                await tar.WriteEntryAsync(new UstarTarEntry(TarEntryType.RegularFile, path) { DataStream = file });
            }
        }

        await chunks.FinishAsync();
    }

    /// <summary>Buffers the written bytes and sends them in fixed-size chunks.</summary>
    private sealed class ChunkStream(long totalBytes, Func<byte[], long, Task> sendAsync) : Stream
    {
        private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        private readonly MemoryStream _chunk = new(ChunkBytes);
        private long _remaining = totalBytes;

        public override bool CanRead => false;

        public override bool CanSeek => false;

        public override bool CanWrite => true;

        public override long Length => throw new NotSupportedException();

        public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            while (buffer.Length > 0)
            {
                var part = buffer[..Math.Min(buffer.Length, ChunkBytes - (int)_chunk.Length)];
                _chunk.Write(part.Span);
                buffer = buffer[part.Length..];
                if (_chunk.Length == ChunkBytes)
                {
                    await SendChunkAsync();
                }
            }
        }

        public async Task FinishAsync()
        {
            await SendChunkAsync();
            _chunk.Write(_hash.GetHashAndReset());
            await SendChunkAsync();
            _hash.Dispose();
        }

        public override void Write(byte[] buffer, int offset, int count) =>
            WriteAsync(buffer.AsMemory(offset, count)).AsTask().GetAwaiter().GetResult();

        public override void Flush()
        {
        }

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        private async Task SendChunkAsync()
        {
            if (_chunk.Length > 0)
            {
                var bytes = _chunk.ToArray();
                _chunk.SetLength(0);
                _hash.AppendData(bytes);
                _remaining -= bytes.Length;
                await sendAsync(bytes, _remaining);
            }
        }
    }
}
