// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.Collections.Concurrent;
using Raft.Metrics;
using Raft.Server.Calls.Wire;

namespace Raft.Server.Calls.Metrics;

/// <summary>
/// Counts the calls of one type by the API version that the client announces. Clients choose this label value, so its form and the number
/// of series are limited.
/// </summary>
internal sealed class ClientVersions(MetricFamily<Counter> requests, string type)
{
    public const int VersionsMax = 32;

    private const int LengthMax = 16;

    private static readonly SearchValues<char> Characters = SearchValues.Create("0123456789.");

    private readonly Counter _unknown = requests.With("unknown", type);
    private readonly ConcurrentDictionary<string, Counter> _versions = [];
    private readonly Lock _adding = new();
    private int _count;

    public void Count(HttpContext context) => Find(context.FindClientVersion()).Add(1);

    private Counter Find(string? version) =>
        version is not { Length: > 0 and <= LengthMax } || version.AsSpan().ContainsAnyExcept(Characters) ? _unknown
        : _versions.TryGetValue(version, out var known) ? known
        : Add(version);

    private Counter Add(string version)
    {
        lock (_adding)
        {
            if (_count < VersionsMax && _versions.TryAdd(version, requests.With(version, type)))
            {
                _count++;
            }

            return _versions.GetValueOrDefault(version, _unknown);
        }
    }
}
