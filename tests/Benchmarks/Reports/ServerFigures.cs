// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Servers;

namespace Raft.Benchmarks.Reports;

/// <summary>Collects figures by server and title, and prints each as it arrives.</summary>
internal sealed class ServerFigures
{
    private readonly List<(string Server, string Title, double Value)> _results = [];

    public IEnumerable<string> Titles => _results.Select(static result => result.Title).Distinct();

    /// <summary>Whether a limit of this server has refused anything. Ordinary work must meet no limit.</summary>
    public bool HasRefusals => _results.Exists(static result =>
        result is { Title: LimitFigures.Title, Value: > 0 } && result.Server.StartsWith(ServerKind.Raft, StringComparison.Ordinal));

    public Action<string, double> RecorderOf(string server) => (title, value) =>
    {
        _results.Add((server, title, value));
        Console.Error.WriteLine($"{server,-16} {value,10:N2}  {title}");
    };

    public Series Of(string server, string title) =>
        new(_results.Where(result => (result.Server, result.Title) == (server, title)).Select(static result => result.Value));

    /// <summary>Returns the values of this server, divided by those of another one.</summary>
    public Series RatioTo(string other, string title) => Of(ServerKind.Raft, title).RelativeTo(Of(other, title));

    /// <summary>Returns a table of the medians and this server's leads. More is better only for rates, whose titles end in "/s".</summary>
    public string FormatLeads(string heading)
    {
        var others = Servers.Except([ServerKind.Raft]).ToList();
        return Markdown.Table(
            [heading, .. Servers, .. others.Select(static other => $"lead over {other}")],
            from title in Titles
            let isRate = title.EndsWith("/s", StringComparison.Ordinal)
            let leads = others.Select(other => Of(ServerKind.Raft, title).FormatLeadOver(Of(other, title), isHigherBetter: isRate))
            select (string[])[title, .. Servers.Select(server => Of(server, title).FormatMedian()), .. leads]);
    }

    /// <summary>Returns a table of the medians and their ranges.</summary>
    public string FormatSpreads() => Markdown.Table(
        ["measurement", .. Servers],
        Titles.Select(title => (string[])[title, .. Servers.Select(server => Of(server, title).FormatSpread())]));

    private IEnumerable<string> Servers => _results.Select(static result => result.Server).Distinct();
}
