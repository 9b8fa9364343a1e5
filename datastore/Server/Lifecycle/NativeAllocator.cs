// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;

namespace Raft.Server.Lifecycle;

/// <summary>Configures the C library's allocator, which RocksDB uses for its block cache and its memtables.</summary>
internal static class NativeAllocator
{
    private const int ArenaMax = -8; // M_ARENA_MAX in malloc.h

    /// <summary>
    /// Stops glibc from creating further arenas, unless the user has set <c>MALLOC_ARENA_MAX</c>. By default, each thread allocates from
    /// its own arena and cannot reuse memory that is free in another one. The process would then retain the block cache several times over.
    /// </summary>
    public static void LimitArenas()
    {
        if (Environment.GetEnvironmentVariable("MALLOC_ARENA_MAX") is not { Length: > 0 }
            && NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "mallopt", out var function))
        {
            _ = Marshal.GetDelegateForFunctionPointer<SetOption>(function)(ArenaMax, 1);
        }
    }

    private delegate int SetOption(int option, int value);
}
