// SPDX-License-Identifier: Apache-2.0

namespace Raft.KeyValue.Writing;

/// <summary>
/// Allocates small buffers from larger arrays, so that a batch of a thousand puts creates tens of objects instead of thousands. Memory is
/// never reused, so a buffer remains valid for as long as something references it.
/// </summary>
internal sealed class ByteArena
{
    private const int SmallestChunk = 512;
    private const int LargestChunk = 32 * 1024;

    /// <summary>
    /// The transaction size, in bytes, above which chunks are allocated on the large object heap. The garbage collector would otherwise
    /// copy the data of a large transaction repeatedly, which was measured at 20% of the time needed to delete 300,000 keys.
    /// </summary>
    private const int LargeTransaction = 4 * 1024 * 1024;

    private const int LargeTransactionChunk = 1024 * 1024;

    private Memory<byte> _free;
    private int _chunk = SmallestChunk;

    public long AllocatedBytes { get; private set; }

    public Memory<byte> CreateKey(byte keyspace, ReadOnlySpan<byte> userKey)
    {
        var key = Allocate(1 + userKey.Length);
        Layout.KeyLayout.WritePrefixed(key.Span, keyspace, userKey);
        return key;
    }

    /// <summary>Returns a buffer with undefined contents.</summary>
    public Memory<byte> Allocate(int length)
    {
        AllocatedBytes += length;
        if (length > LargestChunk / 4)
            return GC.AllocateUninitializedArray<byte>(length);
        if (length > _free.Length)
        {
            _chunk = AllocatedBytes > LargeTransaction ? LargeTransactionChunk : Math.Min(Math.Max(_chunk * 2, length), LargestChunk);
            _free = GC.AllocateUninitializedArray<byte>(_chunk);
        }

        var buffer = _free[..length];
        _free = _free[length..];
        return buffer;
    }
}
