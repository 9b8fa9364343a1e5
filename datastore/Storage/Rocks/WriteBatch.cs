// SPDX-License-Identifier: Apache-2.0

namespace Raft.Storage.Rocks;

/// <summary>A reusable batch of changes that RocksDB writes atomically. Not thread-safe.</summary>
internal sealed unsafe class WriteBatch : IDisposable
{
    public nint Handle { get; } = NativeRocks.CreateBatch();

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
