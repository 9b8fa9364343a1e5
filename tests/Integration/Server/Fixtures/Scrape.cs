// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Text.RegularExpressions;

namespace Raft.Server.Tests.Fixtures;

/// <summary>A snapshot of a server's metrics, read from <c>/metrics</c>.</summary>
/// <param name="Types">Type of each metric.</param>
/// <param name="Samples">Value of each series, by its name and sorted labels, as in <c>up{job="etcd"}</c>.</param>
internal sealed partial record Scrape(IReadOnlyDictionary<string, string> Types, IReadOnlyDictionary<string, double> Samples)
{
    /// <summary>The Accept header that Prometheus 2.42 sends.</summary>
    private const string Accept = "application/openmetrics-text;version=1.0.0,application/openmetrics-text;version=0.0.1;q=0.75,text/plain;version=0.0.4;q=0.5,*/*;q=0.1";

    private static readonly HttpClient Http = new() { DefaultRequestHeaders = { { "Accept", Accept } } };

    /// <summary>The value of a series, or 0 if it does not exist.</summary>
    public double this[string series] => Samples.GetValueOrDefault(series);

    public static async Task<Scrape> ReadAsync(string url) =>
        Parse(await Http.GetStringAsync(new Uri(url + "/metrics"), TestContext.Current.CancellationToken));

    public static Scrape Parse(string text)
    {
        var lines = text.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var types = lines.Where(static line => line.StartsWith("# TYPE ", StringComparison.Ordinal)).Select(static line => line.Split(' '));
        var samples = lines.Where(static line => line[0] != '#').Select(static line => Sample().Match(line));
        return new(
            types.ToDictionary(static type => type[2], static type => type[3]),
            samples.ToDictionary(
                static sample =>
                    Series(sample.Groups["name"].Value, Label().Matches(sample.Groups["labels"].Value).Select(static label => label.Value)),
                static sample => double.Parse(sample.Groups["value"].Value, CultureInfo.InvariantCulture)));
    }

    /// <summary>The series of a metric, including the buckets, sum and count of a histogram.</summary>
    public IEnumerable<string> SeriesOf(string metric) => Samples.Keys.Where(series =>
        series.Split('{')[0] is var name && (name == metric || (Types[metric] == "histogram" && name[..name.LastIndexOf('_')] == metric)));

    private static string Series(string name, IEnumerable<string> labels)
    {
        var sorted = string.Join(',', labels.Order(StringComparer.Ordinal));
        return sorted.Length == 0 ? name : $"{name}{{{sorted}}}";
    }

    [GeneratedRegex(@"^(?<name>[a-zA-Z_:][\w:]*)(\{(?<labels>.*)\})? (?<value>\S+)$")]
    private static partial Regex Sample();

    [GeneratedRegex(@"\w+=""(\\.|[^""\\])*""")]
    private static partial Regex Label();
}
