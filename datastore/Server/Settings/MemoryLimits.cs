// SPDX-License-Identifier: Apache-2.0

using System.Runtime.CompilerServices;

namespace Raft.Server.Settings;

/// <summary>
/// All sizes and limits that follow from the member's memory. Together, the limits can exceed that memory, but they are rarely all reached
/// at the same time.
/// </summary>
/// <param name="TotalBytes">The member's memory.</param>
/// <param name="IsDedicated">Whether the memory is meant for this member alone. Otherwise, it is that of the whole machine.</param>
internal sealed record MemoryLimits(long TotalBytes, bool IsDedicated = true)
{
    /// <summary>The least memory with which a member safely stores many values of the maximum size.</summary>
    public const long MinimumBytes = 256L << 20;

    /// <summary>Estimated memory per idle stream, in bytes (measured: 12 KiB).</summary>
    public const int CallBytes = 16 * 1024;

    /// <summary>Estimated memory per watcher of a single short key, in bytes (measured: 380 bytes).</summary>
    public const int WatcherBytes = 512;

    /// <summary>Estimated memory per idle connection that has served a call, in bytes, without the buffers of TLS records.</summary>
    public const int ConnectionBytes = 28 * 1024, TlsConnectionBytes = 60 * 1024;

    /// <summary>The memory that each connection sets aside for its first watch stream and its first renewal stream.</summary>
    public const int PrepaidBytes = 2 * 12 * 1024;

    /// <summary>Below this size, the limits stop shrinking, because they would reject single requests.</summary>
    private const long FloorBytes = 128L << 20;

    /// <summary>The memory for code, stacks and buffers of fixed size.</summary>
    private const long ProgramBytes = 64L << 20;

    public long BlockCacheBytes => Cacheable / 20;

    public int RecentHistoryBytes => (int)Math.Min(1L << 30, Cacheable / 60);

    public long VersionCacheBytes => Cacheable / 24;

    /// <summary>The total of all caches and of one write buffer.</summary>
    public long CacheBytes => BlockCacheBytes + RecentHistoryBytes + VersionCacheBytes + WriteBufferBytes;

    /// <summary>The size of one of the store's write buffers. Larger ones would only lengthen the flushes.</summary>
    public long WriteBufferBytes => Math.Min(128L << 20, Cacheable / 24);

    /// <summary>The number of new files at which the store merges them. A scan holds one block of each.</summary>
    public int UnmergedFiles => (int)Math.Clamp(Available / (32 << 20), 4, 16);

    /// <summary>The number of concurrent long scans (see <see cref="UnmergedFiles"/>).</summary>
    public int Scans => (int)Math.Max(2, Available / (64 << 20));

    /// <summary>The size of the applied entries that triggers a log compaction. The log can be five times as large.</summary>
    public long LogBytes => Math.Min(16L << 20, Available / 48);

    /// <summary>
    /// The memory that one write may use for the data that it replaces, deletes or returns. The upper limit keeps its response below
    /// 2 GiB.
    /// </summary>
    public long WriteBytes => Math.Min(4L << 30, Available * 3 / 8);

    /// <summary>
    /// The limit for the managed heap. The rest is for the program, the block cache, the write buffers, and the two thirds of
    /// <see cref="WriteBytes"/> that RocksDB holds. The native program leaves more, because it contains no compiler.
    /// </summary>
    public long HeapBytes =>
        RecentHistoryBytes + Math.Max(FloorBytes / 2, (Available * 3 / 5) + (RuntimeFeature.IsDynamicCodeCompiled ? 0 : 32L << 20));

    public int OpenCalls => Count(Available / 4, CallBytes);

    public int Watchers => Count(Available / 8, WatcherBytes);

    /// <summary>Maximum total size of all watched keys and ranges, in bytes.</summary>
    public long WatchedKeyBytes => Available / 16;

    /// <summary>Maximum total size of unsent events, in bytes.</summary>
    public long UnsentEventBytes => Math.Min(128L << 20, Available / 8);

    /// <summary>Maximum number of unsent events. Watchers share the encoded events, but each needs up to 16 bytes in a list.</summary>
    public long UnsentEvents => UnsentEventBytes / 16;

    /// <summary>
    /// Maximum total size of all large requests in flight, in bytes. A request exists in several forms at the same time: received, parsed,
    /// logged and applied.
    /// </summary>
    public long RequestBytes => Math.Clamp(Available / 12, 8L << 20, 128L << 20);

    /// <summary>
    /// Maximum total size of all large read responses in flight, in bytes. Write responses have a separate budget of half this size. A
    /// response is held twice: as a message object and in encoded form.
    /// </summary>
    public long ResponseBytes => Math.Min(1L << 30, Available / 8);

    /// <summary>
    /// Maximum size of one response to a read, in bytes. It can exceed <see cref="ResponseBytes"/> while no other large response is in
    /// flight. Protobuf cannot encode a message of 2 GiB or more.
    /// </summary>
    public long SingleResponseBytes => Math.Min(int.MaxValue, Available * 4 / 15);

    /// <summary>The number of bytes that a connection receives ahead of their processing.</summary>
    public long SocketBufferBytes => Math.Min(1L << 20, Available / 2048);

    /// <summary>The size of the connections' buffers that are kept for reuse.</summary>
    public long IdleBufferBytes => Math.Min(32L << 20, Cacheable / 48);

    private long Available => Math.Max(TotalBytes, FloorBytes) - ProgramBytes;

    /// <summary>The basis of the caches. They fill up and stay full, so they must not grow with a machine that others share.</summary>
    private long Cacheable => IsDedicated ? Available : Math.Min(Available, (1L << 30) - ProgramBytes);

    /// <summary>Returns the least memory of a member whose <see cref="WriteBytes"/> cover a write.</summary>
    public static long GetTotalForWrite(long bytes) => ProgramBytes + (((bytes * 8) + 2) / 3);

    /// <summary>
    /// Returns the memory for all connections and calls, including what they borrow from <see cref="ResponseBytes"/> and
    /// <see cref="WriteBytes"/>. It grows if more than <see cref="OpenCalls"/> are permitted. A small member can spare a larger part,
    /// because the program leaves some of <see cref="ProgramBytes"/>.
    /// </summary>
    public long GetCallerBytes(int callsMax) =>
        Math.Max((long)Math.Max(callsMax, OpenCalls) * CallBytes * 8 / 5, Math.Min(Available, MinimumBytes - ProgramBytes) * 11 / 24);

    private static int Count(long bytes, int bytesEach) => (int)Math.Clamp(bytes / bytesEach, 1000, int.MaxValue);
}
