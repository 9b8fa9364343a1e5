// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Options;

/// <summary>
/// Default limits derived from the memory available to the process (the container's memory limit, if set). Together, the limits can exceed
/// that memory, but they are rarely all reached at the same time.
/// </summary>
internal static class MemoryLimits
{
    /// <summary>Estimated memory per idle stream, in bytes (measured: 12 KiB).</summary>
    private const int CallBytes = 16 * 1024;

    /// <summary>Estimated memory per watcher of a single short key, in bytes (measured: 380 bytes).</summary>
    private const int WatcherBytes = 512;

    private static readonly long Available = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    public static int OpenCalls { get; } = Count(Available / 4, CallBytes);

    public static int Watchers { get; } = Count(Available / 8, WatcherBytes);

    /// <summary>Maximum total size of all watched keys and ranges, in bytes.</summary>
    public static long WatchedKeyBytes { get; } = Available / 16;

    /// <summary>Maximum total size of unsent events, in bytes.</summary>
    public static long UnsentEventBytes { get; } = Math.Min(128L << 20, Available / 8);

    /// <summary>Maximum number of unsent events. Watchers share the encoded events, but each needs a reference of 16 bytes.</summary>
    public static long UnsentEvents { get; } = UnsentEventBytes / 16;

    /// <summary>
    /// Maximum total size of all large requests in flight, in bytes. A request exists in several forms at the same time: received, parsed,
    /// logged and applied.
    /// </summary>
    public static long RequestBytes { get; } = Math.Min(128L << 20, Available / 8);

    /// <summary>
    /// Maximum total size of all large read responses in flight, in bytes. Write responses have a separate budget of half this size. A
    /// response is held twice: as a message object and in encoded form.
    /// </summary>
    public static long ResponseBytes { get; } = Math.Min(1L << 30, Available / 8);

    /// <summary>
    /// Maximum size of one response to a read, in bytes. It can exceed <see cref="ResponseBytes"/> while no other large response is in
    /// flight. Protobuf cannot encode a message of 2 GiB or more.
    /// </summary>
    public static long SingleResponseBytes { get; } = Math.Min(int.MaxValue, Available / 3);

    private static int Count(long bytes, int bytesEach) => (int)Math.Clamp(bytes / bytesEach, 1000, int.MaxValue);
}
