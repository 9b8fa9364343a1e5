// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;
using Raft.Protocol;
using Raft.Protocol.V1;

namespace Raft.KeyValue.Reading;

/// <summary>Relates revisions to times. No hash covers these times, and no response of etcd's API depends on them.</summary>
internal static class RevisionTimes
{
    /// <summary>A search ends after this many consecutive moments before its time. They cover more than two hours.</summary>
    private const int EarlierMomentsMax = 100_000;

    /// <summary>Enumerates the moments that begin at or before a revision, newest first.</summary>
    public static IEnumerable<WriteMoment> ReadBack(IStateReader reader, long revision)
    {
        using var cursor = reader.OpenCursor(KeyLayout.EndOf(KeyLayout.Times));
        for (var hasCurrent = cursor.SeekAtOrAfter(KeyLayout.TimeKey(revision));
            hasCurrent && cursor.Key[0] == KeyLayout.Times;
            hasCurrent = cursor.MoveNext())
            yield return WriteMoment.Decode(cursor.Key, cursor.Value);
    }

    /// <summary>Returns the moment of a revision. Its times are 0 if it has none.</summary>
    public static WriteMoment Of(IStateReader reader, long revision) =>
        ReadBack(reader, revision).FirstOrDefault() is var moment && moment.Last >= revision ? moment : default;

    /// <summary>Finds the last revision that had been written by a time.</summary>
    /// <param name="nowUnixMs">The current time, or 0. It can contradict the times of the last writes.</param>
    public static LocateResponse Find(IStateReader reader, StoreState state, long unixMs, long nowUnixMs)
    {
        var places = FindPlaces(reader, state, unixMs, nowUnixMs);
        var response = new LocateResponse();
        if (places.Count > 1)
            response.Candidates.AddRange(places.Reverse().Where(static place => place.IsExact).Select(static place => place.Position));

        // The moment after the earliest place tells why that place is not exact, or how precise it is.
        var (earliest, later) = (places[^1].Position, Present(state));
        foreach (var moment in ReadHistory(reader, state).TakeWhile(moment => moment.Last > earliest))
            later = moment;
        if (places.All(static place => place.IsExact))
        {
            (response.Revision, response.TimeUnixMs) = (places[0].Position, Of(reader, places[0].Position).KnownEnd);
            response.IsApproximate = later.Start <= unixMs || IsInOldestMoment(reader, state, response.Revision);
        }
        else
        {
            response.IsUndated = (later.Start > 0 ? later.First - 1 : later.Last) > Math.Max(1, state.CompactedRevision);
            response.EarliestUnixMs = later.End;
        }

        return response;
    }

    /// <summary>Returns the revisions that fit a time, newest first. One that is not exact is a lower bound.</summary>
    public static IReadOnlyList<Place> FindPlaces(IStateReader reader, StoreState state, long unixMs, long nowUnixMs)
    {
        // The moments can only be read backwards.
        unixMs = Math.Clamp(unixMs, 1 - TimeLocator.Never, TimeLocator.Never - 1);
        var (locator, later, earlierMoments) = (new TimeLocator(-unixMs - 1), Present(state), 0);
        if (nowUnixMs > unixMs)
            locator.Add(-nowUnixMs, new(state.Revision));
        foreach (var moment in ReadHistory(reader, state).TakeWhile(_ => earlierMoments < EarlierMomentsMax))
        {
            locator.Add(-moment.End, new(moment.Last, IsExact: moment.Last + 1 == later.First && later.Start > 0));
            (later, earlierMoments) = (moment, locator.IsLate ? earlierMoments + 1 : 0);
        }

        var beforeHistory = new Place(0, IsExact: false);
        locator.Add(TimeLocator.Never, beforeHistory);
        return locator.Complete(beforeHistory);
    }

    /// <summary>The times that could contradict this moment have been compacted, so it may come from a slow clock.</summary>
    private static bool IsInOldestMoment(IStateReader reader, StoreState state, long revision) =>
        state.CompactedRevision > 1 && ReadBack(reader, revision).FirstOrDefault().First <= state.CompactedRevision;

    private static WriteMoment Present(StoreState state) => new(state.Revision + 1, Last: 0, Start: long.MaxValue, End: 0);

    private static IEnumerable<WriteMoment> ReadHistory(IStateReader reader, StoreState state) =>
        ReadBack(reader, state.Revision).TakeWhile(moment => moment.Last >= state.CompactedRevision);
}
