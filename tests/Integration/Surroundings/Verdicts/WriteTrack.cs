// SPDX-License-Identifier: Apache-2.0

namespace Raft.Surroundings.Tests.Verdicts;

/// <summary>Puts of keys that the client never repeats. A success has the number of the key.</summary>
internal sealed class WriteTrack(string client, Timeline timeline, TimeSpan pause) : Track(client, "write", timeline)
{
    protected override IEnumerable<Interval> ListWaits() => ListWaitsAfter(pause);

    protected override string? FindFault()
    {
        var prefix = $"writes/{Client}/";
        var stored = Timeline.StoredVersions;
        if (Successes.Select(put => $"{prefix}{put.Numbers[0]}").FirstOrDefault(key => !stored.ContainsKey(key)) is { } lost)
            return $"the acknowledged put of {lost} is lost";
        return stored.Keys.FirstOrDefault(key => key.StartsWith(prefix, StringComparison.Ordinal) && stored[key] > 1) is { } repeated
            ? $"the put of {repeated} was applied twice"
            : null;
    }
}
