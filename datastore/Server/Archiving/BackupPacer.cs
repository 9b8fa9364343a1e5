// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Archiving;

/// <summary>
/// Throttles a backup call by computing its pauses, so that the call uses only a few percent of a busy member's CPU time. On an idle
/// member, the call runs at full speed. Not thread-safe.
/// </summary>
/// <param name="getLoad">Returns the number of writes and reads so far, and whether the event loop is under load.</param>
internal sealed class BackupPacer(Func<(long Requests, bool IsUnderLoad)> getLoad, int processors, TimeProvider time)
{
    private const int BusyRequestsPerSecond = 500;

    /// <summary>
    /// The transfer rate per processor while the member is busy. The rate also limits the receiver, which compresses and encrypts the data
    /// and may run on the same machine.
    /// </summary>
    private const double BytesPerProcessorSecond = 2 << 20;

    private const double HashingSharePerProcessor = 0.025;

    private static readonly TimeSpan Window = TimeSpan.FromMilliseconds(100);

    /// <summary>The maximum pause, which prevents a single slow read from stalling the call.</summary>
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long a call is throttled. A call continues at full speed after this time, so that the backup of a large store still meets its
    /// deadline.
    /// </summary>
    private static readonly TimeSpan PacingDurationMax = TimeSpan.FromMinutes(20);

    private readonly long _started = time.GetTimestamp();
    private readonly int _processors = Math.Clamp(processors, 2, 20);

    private long _windowStart = time.GetTimestamp();
    private long _requestsBefore = getLoad().Requests;
    private bool _hasHighRate;

    public TimeSpan GetPauseAfterSending(long bytes) => GetPause(TimeSpan.FromSeconds(bytes / (BytesPerProcessorSecond * _processors)));

    public TimeSpan GetPauseAfterHashing(TimeSpan duration) => GetPause((duration / (HashingSharePerProcessor * _processors)) - duration);

    private TimeSpan GetPause(TimeSpan whileBusy)
    {
        var (requests, isUnderLoad) = getLoad();
        if (time.GetElapsedTime(_windowStart) is var elapsed && elapsed >= Window)
        {
            _hasHighRate = requests - _requestsBefore >= BusyRequestsPerSecond * elapsed.TotalSeconds;
            (_windowStart, _requestsBefore) = (time.GetTimestamp(), requests);
        }

        var isPaced = (_hasHighRate || isUnderLoad) && time.GetElapsedTime(_started) < PacingDurationMax;
        return !isPaced ? TimeSpan.Zero : whileBusy < PauseMax ? whileBusy : PauseMax;
    }
}
