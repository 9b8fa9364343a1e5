// SPDX-License-Identifier: Apache-2.0

using Pair = Raft.Protocol.Etcd.KeyValue;

namespace Raft.Client.Reading;

public static class KeyComparison
{
    /// <summary>Merges two sorted sequences, and returns each key once. A side is null if it lacks the key.</summary>
    public static async IAsyncEnumerable<(Pair? Wanted, Pair? Existing)> AlignAsync(
        IAsyncEnumerable<Pair> wanted, IAsyncEnumerable<Pair> existing)
    {
        await using var other = existing.GetAsyncEnumerator();
        var hasOther = await other.MoveNextAsync();
        await foreach (var pair in wanted)
        {
            for (; hasOther && other.Current.Key.Span.SequenceCompareTo(pair.Key.Span) < 0; hasOther = await other.MoveNextAsync())
                yield return (null, other.Current);

            var isMatch = hasOther && other.Current.Key == pair.Key;
            yield return (pair, isMatch ? other.Current : null);
            if (isMatch)
                hasOther = await other.MoveNextAsync();
        }

        for (; hasOther; hasOther = await other.MoveNextAsync())
            yield return (null, other.Current);
    }
}
