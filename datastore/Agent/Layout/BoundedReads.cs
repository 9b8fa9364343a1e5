// SPDX-License-Identifier: Apache-2.0

using System.Runtime.CompilerServices;

namespace Raft.Agent.Layout;

internal static class BoundedReads
{
    /// <summary>
    /// The chunk size in bytes. It stays below the large object heap threshold, because a member allocates an array for each chunk.
    /// </summary>
    private const int ChunkBytes = 64 * 1024;

    /// <summary>Reads a stream in chunks. A chunk is valid only until the next one is requested.</summary>
    public static async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadChunksAsync(
        this Stream source, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var buffer = new byte[ChunkBytes];
        while (await source.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, cancellationToken) is > 0 and var read)
            yield return buffer.AsMemory(0, read);
    }

    /// <summary>Reads an object into memory. The limit prevents a maliciously large object from exhausting memory.</summary>
    public static async Task<ArraySegment<byte>> ReadToEndAsync(
        this Stream source, string name, int bytesMax, CancellationToken cancellationToken)
    {
        var buffer = new byte[4096];
        var length = 0;
        while (await source.ReadAsync(buffer.AsMemory(length), cancellationToken) is > 0 and var read)
        {
            length += read;
            if (length > bytesMax)
                throw ObjectFormat.Damaged(name, $"it exceeds the limit of {bytesMax} bytes");
            if (length == buffer.Length)
                Array.Resize(ref buffer, Math.Min(2 * length, bytesMax + 1));
        }

        return new ArraySegment<byte>(buffer, 0, length);
    }
}
