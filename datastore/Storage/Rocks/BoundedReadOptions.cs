// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;

namespace Raft.Storage.Rocks;

/// <summary>The read options for one iterator that stops before a given key.</summary>
internal sealed unsafe class BoundedReadOptions : IDisposable
{
    private readonly byte* _end;
    private readonly int _endLength;

    /// <param name="snapshot">The snapshot to read, or null for the latest state.</param>
    public BoundedReadOptions(RocksSnapshot? snapshot, ReadOnlySpan<byte> end)
    {
        _end = (byte*)NativeMemory.Alloc((nuint)end.Length);
        _endLength = end.Length;
        end.CopyTo(new Span<byte>(_end, end.Length));
        Handle = NativeRocks.CreateReadOptions();
        NativeRocks.SetUpperBound(Handle, _end, (nuint)end.Length);
        if (snapshot is not null)
        {
            NativeRocks.SetSnapshot(Handle, snapshot.Handle);
        }
    }

    public nint Handle { get; }

    public ReadOnlySpan<byte> End => new(_end, _endLength);

    public void Dispose()
    {
        NativeRocks.DestroyReadOptions(Handle);
        NativeMemory.Free(_end);
    }
}
