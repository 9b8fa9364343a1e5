// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Nodes;
using Raft.Operator.Plugin.Commands;

namespace Raft.Operator.Host.Tests;

public sealed class AuditSearchTests
{
    [Theory]
    [InlineData("/a/b", null, true)]
    [InlineData("/a", null, false)]
    [InlineData("/", "0", true)]
    [InlineData("/a/x", "/a/y", true)]
    [InlineData("/", "/a/", false)]
    [InlineData("/a0", "/b", false)]
    [InlineData("!", @"\x00", true)]
    [InlineData(@"/a\...(900 bytes)", null, true)]
    [InlineData(@"/b\...(900 bytes)", null, false)]
    [InlineData(@"/a\x2fb", null, true)]
    public void A_range_matches_every_prefix_that_it_overlaps(string key, string? end, bool expected)
    {
        var line = JsonNode.Parse(Line(0, "KV/DeleteRange").Split(' ', 2)[1])!;
        line["keys"] = new JsonArray(new JsonObject { ["key"] = key, ["end"] = end });

        Assert.Equal(expected, new AuditFilter { Keys = AuditFilter.ParseKeys(@"/a\x2f", isPrefix: true) }.Matches(line));
    }

    [Fact]
    public async Task A_revision_selects_only_its_author_and_the_limit_keeps_the_newest_lines()
    {
        var member = new MemberAudit("a", new() { Revisions = AuditFilter.ParseRevisions("2-3") }, limit: 1);

        await ReadAsync(
            member, [.. Enumerable.Range(1, 4).Select(number => Line(number, "KV/Put", $""","revision":{number},"changed":true""")),
            Line(5, "KV/Range", ""","revision":3""")]);

        Assert.Equal((2, "KV/Put", 3), (member.Matches, (string?)member.Lines.Single()["method"], (int)member.Lines.Single()["revision"]!));
    }

    [Theory]
    [InlineData("Member/Stop", "Member/Start", 1, 0)]
    [InlineData("KV/Put", "Member/Start", 1, 1)]
    [InlineData("Member/Stop", "KV/Put", 3, 0)]
    public async Task The_previous_log_is_covered_only_if_the_current_one_has_its_start(string last, string first, int since, int gaps)
    {
        var member = new MemberAudit("a", new(), limit: 10);

        await ReadAsync(member, "2027-01-01T00:01:00.000000001Z info: an ordinary message", Line(2, last), Line(2, "cut")[..60]);
        await ReadAsync(member, Line(3, first));

        Assert.Equal((since, gaps, 2), (member.CoveredSince!.Value.Minute, member.Gaps.Count, member.Matches));
    }

    [Fact]
    public async Task Dropped_lines_are_reported_whatever_the_filter()
    {
        var member = new MemberAudit("a", new() { User = "somebody" }, limit: 10);

        await ReadAsync(member, Line(2, "Audit/Drop", ""","since":"2027-01-01T00:01:00Z","dropped":{"write":7,"read":0}"""));

        Assert.Equal(["a dropped lines from 2027-01-01T00:01:00Z on: 7 (write)"], member.Gaps);
    }

    private static Task ReadAsync(MemberAudit member, params string[] lines) =>
        member.ReadAsync(new StringReader(string.Join('\n', lines)), TestContext.Current.CancellationToken);

    private static string Line(int minute, string method, string rest = "") =>
        $$"""2027-01-01T00:0{{minute}}:00Z {"audit":"write","time":"2027-01-01T00:0{{minute}}:00Z","method":"{{method}}"{{rest}}}""";
}
