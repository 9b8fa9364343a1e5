// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;

namespace Raft.Storage.Rocks;

/// <summary>An immutable file of sorted entries.</summary>
/// <param name="FirstKey">The key of its first entry, which may be deleted.</param>
internal readonly record struct TableFile(string Name, byte[] FirstKey)
{
    /// <inheritdoc cref="RocksDatabase.ListFiles"/>
    public static unsafe List<TableFile> List(nint database, nint family, ReadOnlySpan<byte> first, ReadOnlySpan<byte> last)
    {
        var range = NativeRocks.CreateFileRange();
        fixed (byte* from = first, until = last)
        {
            NativeRocks.SetFileRangeStart(range, from, (nuint)first.Length);
            NativeRocks.SetFileRangeEnd(range, until, (nuint)last.Length);
        }

        var (levels, files) = (NativeRocks.ListLevels(database, family, range), new List<TableFile>());
        for (nuint depth = 0; NativeRocks.GetLevel(levels, depth) is not 0 and var level; depth++)
        {
            for (nuint index = 0; NativeRocks.GetLevelFile(level, index) is not 0 and var file; index++)
            {
                var (name, key) = (NativeRocks.CopyFileName(file), NativeRocks.CopyFirstKey(file, out var bytes));
                files.Add(new(Marshal.PtrToStringUTF8(name)!, new ReadOnlySpan<byte>((byte*)key, (int)bytes).ToArray()));
                NativeRocks.Free(name);
                NativeRocks.Free(key);
                NativeRocks.DestroyLevelFile(file);
            }

            NativeRocks.DestroyLevel(level);
        }

        NativeRocks.DestroyLevels(levels);
        NativeRocks.DestroyFileRange(range);
        return files;
    }
}
