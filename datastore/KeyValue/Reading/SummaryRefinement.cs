// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Layout;

namespace Raft.KeyValue.Reading;

/// <summary>Keeps the runs of a <see cref="KeySummary"/> near their ideal size: it splits large ones, and merges small ones.</summary>
internal sealed class SummaryRefinement
{
    private static readonly ByteString Unbounded = ByteString.CopyFrom(0);

    /// <summary>Reused by each step. For ten million keys, they take megabytes, which only a full garbage collection would free.</summary>
    private readonly (List<KeyRun> Runs, List<KeyRun> Refined) _lists = ([], []);

    /// <summary>Returns a better summary of the same revision, or null if this one is good.</summary>
    /// <param name="reader">The store at the summary's revision.</param>
    /// <param name="keysMax">The approximate number of keys to scan. The next step continues with the rest.</param>
    public KeySummary? Step(KeySummary summary, IStateReader reader, long keysMax)
    {
        var (runs, refined) = _lists;
        summary.CopyRunsTo(runs);
        refined.Clear();
        var (isComplete, hasScanned) = (summary.IsComplete, false);
        for (var index = 0; index < runs.Count; index++)
        {
            var (run, isLast) = (runs[index], index == runs.Count - 1);
            var isKnown = !isLast || summary.IsComplete;
            if ((!isKnown || run.Totals.Keys > 2 * reader.Sizes.RunKeys) && keysMax > 0)
            {
                hasScanned = true;
                isComplete |= Split(run, isLast ? Unbounded : runs[index + 1].Start, reader, refined, ref keysMax) && isLast;
            }
            else if (isKnown && refined is [.., var previous] && previous.Totals.Keys + run.Totals.Keys <= reader.Sizes.RunKeys)
            {
                refined[^1] = previous with { Totals = previous.Totals + run.Totals };
            }
            else
            {
                refined.Add(run);
            }
        }

        return hasScanned || refined.Count < runs.Count ? new KeySummary(summary.Revision, refined, isComplete) : null;
    }

    /// <summary>Adds the parts of a run. Returns false if the last part has not been scanned.</summary>
    private static bool Split(KeyRun run, ByteString end, IStateReader reader, List<KeyRun> parts, ref long keysMax)
    {
        var (part, rest) = (new KeyRun(run.Start, default), run.Totals);
        using var scan = new CurrentScan(reader, new KeyRange(run.Start, end));
        for (; scan.MoveNext(); keysMax--)
        {
            var pair = new StoredPair(scan.Pair);
            if (part.Totals.Keys == reader.Sizes.RunKeys)
            {
                parts.Add(part);
                (rest, part) = (rest - part.Totals, new KeyRun(ByteString.CopyFrom(pair.Key), default));
                if (keysMax <= 0)
                {
                    parts.Add(part with { Totals = rest });
                    return false;
                }
            }

            part = part with { Totals = part.Totals + RangeTotals.Of(pair) };
        }

        parts.Add(part);
        return true;
    }
}
