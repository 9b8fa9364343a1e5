// SPDX-License-Identifier: Apache-2.0

namespace Raft.Agent.Following;

/// <summary>Logs the progress of long work every ten seconds, so that a service shows it too.</summary>
internal sealed class ProgressLog(ILogger logger)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private long _loggedAt = TimeProvider.System.GetTimestamp();

    public void Note(Func<string> describe)
    {
        if (TimeProvider.System.GetElapsedTime(_loggedAt) < Interval)
            return;
        _loggedAt = TimeProvider.System.GetTimestamp();
        logger.LogInformation("{Progress}", describe());
    }
}
