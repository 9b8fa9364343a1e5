// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;
using Raft.KeyValue.Reading;

namespace Raft.KeyValue.Writing;

/// <summary>Maintains the table that <see cref="RevisionTimes"/> reads, during one transaction.</summary>
internal sealed class TimeRecorder(Overlay overlay, WriteMoment latest)
{
    /// <summary>The longest duration of a moment. A rollback to a time undoes at most this much more than requested.</summary>
    public const int MomentMs = 100;

    /// <summary>A write whose clock is behind by less joins the latest moment, or two clocks would cause a record per write.</summary>
    public const int ClockToleranceMs = Protocol.TimeLocator.ToleranceMs;

    private bool _isChanged;

    public WriteMoment Latest { get; private set; } = latest;

    /// <param name="earlierUnixMs">The latest time of all earlier commands, or 0.</param>
    public void Add(long revision, long unixMs, long earlierUnixMs)
    {
        var isNext = Latest.Last == revision - 1;
        if (isNext && unixMs - Latest.Start is > -ClockToleranceMs and < MomentMs)
        {
            (Latest, _isChanged) = (Latest with { Last = revision, End = Math.Max(Latest.End, unixMs) }, true);
            return;
        }

        // The first write after an upgrade or a restore can be the accident, so the state before it needs a time.
        if (!isNext && earlierUnixMs > 0)
            Begin(new(revision - 1, revision - 1, Start: 0, Math.Min(earlierUnixMs, unixMs - 1)));
        Begin(new(revision, revision, unixMs, unixMs));
    }

    /// <summary>Deletes the moments that end before a revision.</summary>
    /// <param name="previous">The revision of the previous call. Reading beyond it would visit all deleted records.</param>
    public void RemoveBefore(long revision, long previous)
    {
        Flush();
        List<long> obsolete = [];
        foreach (var moment in RevisionTimes.ReadBack(overlay, revision))
        {
            if (moment.Last < revision)
                obsolete.Add(moment.First);
            if (moment.First <= previous)
                break;
        }

        obsolete.ForEach(first => overlay.Delete(KeyLayout.TimeKey(first)));
        overlay.LiveGrowth -= obsolete.Count * WriteMoment.StoredBytes;
        overlay.ObsoleteBytes += obsolete.Count * WriteMoment.StoredBytes;
    }

    public void Flush()
    {
        if (_isChanged)
            overlay.Put(KeyLayout.TimeKey(Latest.First), Latest.Encode());
        _isChanged = false;
    }

    private void Begin(WriteMoment moment)
    {
        Flush();
        (Latest, _isChanged) = (moment, true);
        overlay.LiveGrowth += WriteMoment.StoredBytes;
    }
}
