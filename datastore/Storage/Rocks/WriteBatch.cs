// SPDX-License-Identifier: Apache-2.0

namespace Raft.Storage.Rocks;

/// <summary>A reusable batch of changes that RocksDB writes atomically. Not thread-safe.</summary>
/// <param name="writes">With <paramref name="bytes"/>, the expected size. Growing would copy a large batch several times.</param>
/// <param name="bytes">The keys and values.</param>
internal sealed unsafe class WriteBatch(int writes = 0, long bytes = 0) : IDisposable
{
    /// <summary>The kind of a write, its family and two lengths.</summary>
    private const long FramingBytes = 8;

    public nint Handle { get; } = NativeRocks.CreateBatch((nuint)(bytes + (writes * FramingBytes)), 0, 0, 0);

    public void Clear() => NativeRocks.ClearBatch(Handle);

    public void Put(nint family, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        fixed (byte* keyPointer = key, valuePointer = value)
        {
            NativeRocks.BatchPut(Handle, family, keyPointer, (nuint)key.Length, valuePointer, (nuint)value.Length);
        }
    }

    public void Delete(nint family, ReadOnlySpan<byte> key)
    {
        fixed (byte* pointer = key)
        {
            NativeRocks.BatchDelete(Handle, family, pointer, (nuint)key.Length);
        }
    }

    public void DeleteRange(nint family, ReadOnlySpan<byte> first, ReadOnlySpan<byte> end)
    {
        fixed (byte* from = first, until = end)
        {
            NativeRocks.BatchDeleteRange(Handle, family, from, (nuint)first.Length, until, (nuint)end.Length);
        }
    }

    public void Dispose() => NativeRocks.DestroyBatch(Handle);
}
