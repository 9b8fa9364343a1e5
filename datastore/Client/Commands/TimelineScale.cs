// SPDX-License-Identifier: Apache-2.0

namespace Raft.Client.Commands;

/// <summary>
/// Maps times to columns. The span between two landmarks gets a few columns however short it is, and the rest is shared in proportion. So
/// a fork five minutes ago remains visible next to a month of backups.
/// </summary>
internal sealed class TimelineScale
{
    private const int SpanColumnsMin = 3;

    private readonly List<DateTimeOffset> _landmarks;
    private readonly int _reserved;
    private readonly int _shared;

    public TimelineScale(IEnumerable<DateTimeOffset> landmarks, int width)
    {
        _landmarks = [.. landmarks.Distinct().Order()];
        var spans = Math.Max(1, _landmarks.Count - 1);
        _reserved = Math.Min(SpanColumnsMin, (width - 1) / spans);
        _shared = width - 1 - (_reserved * spans);
    }

    /// <param name="time">Between the first and the last landmark.</param>
    public int ColumnOf(DateTimeOffset time)
    {
        var span = _landmarks.FindLastIndex(landmark => landmark < time);
        if (span < 0)
            return 0;

        var withinSpan = (time - _landmarks[span]) / (_landmarks[span + 1] - _landmarks[span]);
        var withinAll = (time - _landmarks[0]) / (_landmarks[^1] - _landmarks[0]);
        return (int)Math.Round((_reserved * (span + withinSpan)) + (_shared * withinAll));
    }
}
