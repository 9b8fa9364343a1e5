// SPDX-License-Identifier: Apache-2.0

namespace Raft.Agent.Following;

/// <summary>Logs the progress of long work every ten seconds, so that a service shows it too.</summary>
internal sealed class ProgressLog(TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private long _loggedAt = time.GetTimestamp();

    public void Note(Func<string> describe)
    {
        if (time.GetElapsedTime(_loggedAt) < Interval)
            return;
        _loggedAt = time.GetTimestamp();
        logger.LogInformation("{Progress}", describe());
    }
}
