// SPDX-License-Identifier: Apache-2.0

namespace Raft.Storage.Disk;

/// <summary>
/// Lets the log and the store wait for free space instead of failing. A write that found no space can be repeated. A failed sync cannot,
/// because the operating system may have dropped its data. Thread-safe.
/// </summary>
/// <param name="announce">Called with the error when a wait begins, and every minute while it lasts.</param>
public sealed class SpaceWait(Action<string> announce)
{
    // The errno values ENOSPC, and EDQUOT on Linux.
    private const int NoSpace = 28;
    internal const int QuotaExceeded = 122;

    private const int PauseMs = 200;
    private const int AnnouncementMs = 60_000;

    private long _waitsUntil;
    private long _silentUntil;
    private volatile bool _hasEnded;

    public bool IsWaiting => Environment.TickCount64 < Volatile.Read(ref _waitsUntil);

    internal bool HasEnded => _hasEnded;

    /// <summary>Makes all waits fail, so that the member can stop.</summary>
    public void End() => _hasEnded = true;

    /// <summary>
    /// Whether the error is a lack of space that ends when space returns. RocksDB reports only the text of an error. If it names a quota,
    /// RocksDB has stopped for good, so waiting would be in vain.
    /// </summary>
    internal static bool IsLackOfSpace(IOException error) =>
        error.HResult is NoSpace or QuotaExceeded
        || error.Message.Contains("No space left on device", StringComparison.Ordinal)
        || (error.InnerException is IOException cause && IsLackOfSpace(cause));

    /// <summary>Whether to wait after an error.</summary>
    internal bool Covers(IOException error) => !_hasEnded && IsLackOfSpace(error);

    internal void Pause(IOException error)
    {
        var now = Environment.TickCount64;
        Volatile.Write(ref _waitsUntil, now + (5 * PauseMs));
        if (now >= Volatile.Read(ref _silentUntil))
        {
            Volatile.Write(ref _silentUntil, now + AnnouncementMs);
            announce(error.Message);
        }

        Thread.Sleep(PauseMs);
    }
}

internal static class SpaceWaitExtensions
{
    /// <summary>Repeats an operation until it has found space. Without a <see cref="SpaceWait"/>, it runs once.</summary>
    public static void Run<T>(this SpaceWait? wait, T state, Action<T> operation)
    {
        while (true)
        {
            try
            {
                operation(state);
                return;
            }
            catch (IOException error) when (wait is not null && wait.Covers(error))
            {
                wait.Pause(error);
            }
        }
    }
}
