// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.History;
using Raft.KeyValue.Reading;
using Raft.Protocol.Etcd;

namespace Raft.KeyValue.Tests;

internal static class StoredEvents
{
    /// <summary>Returns the events from a revision on, with their large values and previous values.</summary>
    public static List<Event> Replay(this StoreView view, long first)
    {
        List<Event> events = [];
        using var scan = new ChangeScan(view.Reader);
        for (scan.Seek(first); scan.HasCurrent; scan.MoveNext())
        {
            var change = new HistoryChange(scan.Position, scan.Record.ToArray()).ToEvent(view.Reader, view.CompactedRevision);
            var pair = LargeValues.Complete(view.Reader, change.Pair);
            var previous = LargeValues.Complete(view.Reader, change.Previous);
            events.Add((change with { Pair = pair, Previous = previous }).ToMessage(withPrevious: true));
        }

        return events;
    }
}
