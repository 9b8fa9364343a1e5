// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Text.RegularExpressions;
using Raft.Processes;

namespace Raft.Benchmarks.Servers;

/// <summary>Reads the metrics of the limits. It keeps the refusals of each process, because a restart resets them.</summary>
internal sealed partial class LimitFigures
{
    public const string Title = "refusals by limits";

    private readonly Dictionary<(int Process, string Limit), double> _refusals = [];

    /// <summary>Returns the values by the last part of the metric's name, and by limit. Other servers have none.</summary>
    public static async Task<Dictionary<(string Metric, string Limit), double>> ReadAsync(LocalMember member)
    {
        using var http = new HttpClient();
        return Sample().Matches(await http.GetStringAsync(new Uri(member.MetricsUrl + "/metrics"))).ToDictionary(
            static sample => (sample.Groups["metric"].Value, sample.Groups["limit"].Value),
            static sample => double.Parse(sample.Groups["value"].Value, CultureInfo.InvariantCulture));
    }

    /// <summary>Call this before a member stops, and at the end.</summary>
    public async Task CollectRefusalsAsync(params IEnumerable<LocalMember> members)
    {
        foreach (var member in members.Where(static member => member.Process is { HasExited: false }))
        {
            foreach (var ((metric, limit), count) in await ReadAsync(member))
            {
                if (metric == "refusals_total")
                    _refusals[(member.Process!.Id, limit)] = count;
            }
        }
    }

    /// <summary>Records the total, and a row for each limit that has refused.</summary>
    public void RecordRefusals(Action<string, double> record)
    {
        if (_refusals.Count > 0)
            record(Title, _refusals.Values.Sum());
        foreach (var limit in _refusals.Where(static count => count.Value > 0).GroupBy(static count => count.Key.Limit))
            record($"refusals by `{limit.Key}`", limit.Sum(static count => count.Value));
    }

    [GeneratedRegex("""^raft_server_limit_(?<metric>\w+)\{limit="(?<limit>\w+)"\} (?<value>\S+)$""", RegexOptions.Multiline)]
    private static partial Regex Sample();
}
