// SPDX-License-Identifier: Apache-2.0

using System.Globalization;

namespace Raft.Server.Settings;

/// <summary>How the retention value is interpreted (etcd: <c>--auto-compaction-mode</c>).</summary>
internal enum AutoCompactionMode
{
    /// <summary>The retention is a duration.</summary>
    Periodic,

    /// <summary>The retention is a number of revisions.</summary>
    Revision,
}

/// <summary>How much history automatic compaction keeps (etcd: <c>--auto-compaction-retention</c>).</summary>
/// <param name="Period">The retention in periodic mode. Zero disables automatic compaction.</param>
/// <param name="Revisions">The retention in revision mode. Zero disables automatic compaction.</param>
internal sealed record AutoCompactionSettings(AutoCompactionMode Mode, TimeSpan Period, long Revisions)
{
    public static readonly AutoCompactionSettings Off = new(AutoCompactionMode.Periodic, TimeSpan.Zero, 0);

    /// <summary>Minimum retention period. With a shorter period, the leader would compact the store continuously.</summary>
    private static readonly TimeSpan PeriodMin = TimeSpan.FromSeconds(1);

    public bool HasRetention => Period > TimeSpan.Zero || Revisions > 0;

    /// <summary>
    /// Parses the retention as etcd does: a number means hours or revisions, depending on the mode. Any other value is parsed as a
    /// duration.
    /// </summary>
    /// <exception cref="SettingException">The retention is invalid in this mode.</exception>
    public AutoCompactionSettings WithRetention(string retention)
    {
        var isNumber = long.TryParse(retention, NumberStyles.None, CultureInfo.InvariantCulture, out var number);
        if (Mode == AutoCompactionMode.Revision)
        {
            return isNumber ? this with { Revisions = number } : throw new SettingException($"invalid number of revisions '{retention}'");
        }

        var period = isNumber && number <= int.MaxValue / 3600 ? TimeSpan.FromHours(number) : GoDuration.TryParse(retention);
        return period is { } fits && (fits == TimeSpan.Zero || fits >= PeriodMin)
            ? this with { Period = fits }
            : throw new SettingException(
                $"invalid retention '{retention}': expected a number of hours or a duration of at least 1s, such as 30m");
    }
}
