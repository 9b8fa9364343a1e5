// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.Collections.Concurrent;
using Microsoft.AspNetCore.Connections;

namespace Raft.Server.Connections;

/// <summary>
/// The buffers of all connections. Kestrel's own pool keeps the buffers of a burst for many minutes, and pins them. No limit counts
/// that memory, so a later burst of another kind could exhaust the heap. This pool leaves its surplus to the garbage collector.
/// </summary>
/// <remarks>Tested by <c>BlockPoolTests</c>.</remarks>
/// <param name="keptBytesMax">The most that the pool keeps for reuse.</param>
internal sealed class BlockPool(long keptBytesMax) : MemoryPool<byte>, IMemoryPoolFactory<byte>
{
    private const int BlockBytes = 4096;

    private readonly ConcurrentQueue<Block> _free = [];
    private int _freeCount;

    public override int MaxBufferSize => BlockBytes;

    public MemoryPool<byte> Create(MemoryPoolOptions? options = null) => this;

    public override IMemoryOwner<byte> Rent(int minBufferSize = -1)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(minBufferSize, BlockBytes);
        if (!_free.TryDequeue(out var block))
            return new Block(this);
        Interlocked.Decrement(ref _freeCount);
        return block;
    }

    /// <summary>Each listener disposes of the pool when it closes, while others still use it.</summary>
    protected override void Dispose(bool disposing)
    {
    }

    private void Return(Block block)
    {
        if ((long)Volatile.Read(ref _freeCount) * BlockBytes < keptBytesMax)
        {
            Interlocked.Increment(ref _freeCount);
            _free.Enqueue(block);
        }
    }

    private sealed class Block(BlockPool pool) : IMemoryOwner<byte>
    {
        public Memory<byte> Memory { get; } = GC.AllocateUninitializedArray<byte>(BlockBytes);

        public void Dispose() => pool.Return(this);
    }
}
