// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Histories;
using Raft.Agent.Layout;
using Raft.Agent.Tests.Harness;
using Raft.AgentApi;

namespace Raft.Agent.Tests.Histories;

/// <summary>Times are minutes. Each history has one backup at its beginning, and an archive up to its end.</summary>
[Trait("Starts", "nothing")]
public sealed class HistorySelectionTests
{
    private static readonly DateTimeOffset Noon = new(2027, 1, 1, 12, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(-5, "a")]
    [InlineData(10, "a")]
    [InlineData(35, "a or r")]
    [InlineData(50, "a")]
    [InlineData(65, "a or r")]
    [InlineData(80, "b")]
    [InlineData(null, "b")]
    public void A_time_selects_the_history_that_was_running_and_a_choice_settles_a_rehearsal(int? minute, string expected)
    {
        var original = Create("a", 0, 60);

        Assert.Equal(expected, Select([original, Create("r", 30, 40, original), Create("b", 70, 90, original)], minute));
    }

    [Fact]
    public void The_latest_state_needs_a_choice_after_a_rehearsal_whichever_has_ended_last()
    {
        var original = Create("a", 0, 60);

        Assert.Equal("a or r", Select([original, Create("r", 30, 40, original)]));
        Assert.Equal("a or r", Select([original, Create("r", 30, 70, original)]));
    }

    [Fact]
    public void A_cluster_that_is_deleted_and_restored_many_times_needs_no_choice_even_without_identities()
    {
        var old = Enumerable.Range(0, 3).Select(number => WithoutIdentity(Create($"{number}", 10 * number, (10 * number) + 5))).ToList();
        var histories = old.ToList();
        for (var number = 3; number < 20; number++)
            histories.Add(Create($"{number}", 10 * number, (10 * number) + 5, histories[^1], site: "here"));

        Assert.Equal(("2", "19"), (Select(old), Select(histories)));
    }

    [Theory]
    [InlineData("here", "there", "a or b")]
    [InlineData(null, "there", "a or b")]
    [InlineData("there", "there", "b")]
    [InlineData("there", "elsewhere", "b")]
    [InlineData("here", null, "b")]
    public void A_history_of_another_site_wins_only_if_this_site_has_none(string? first, string? second, string expected)
    {
        var original = Create("a", 0, 10, site: first);

        Assert.Equal(expected, Select([original, Create("b", 20, 30, original, second)]));
    }

    [Theory]
    [InlineData(25)]
    [InlineData(null)]
    public void A_cluster_that_was_created_empty_never_wins_even_with_a_higher_revision(int? minute) =>
        Assert.Equal("a or b", Select([Create("a", 0, 10), Create("b", 20, 30)], minute));

    [Fact]
    public void Without_identities_a_lower_revision_is_a_doubt() =>
        Assert.Equal("a or b", Select([WithoutIdentity(Create("a", 0, 10)), WithoutIdentity(Create("b", 20, 30, revision: 1))]));

    [Fact]
    public void An_exact_restore_needs_no_higher_revision_than_its_parent()
    {
        var original = Create("a", 0, 10);

        Assert.Equal("b", Select([original, Create("b", 20, 30, original, revision: 1)]));
    }

    [Fact]
    public void A_history_covers_the_time_until_the_next_begins_unless_something_is_missing()
    {
        var original = Create("a", 0, 10);
        var deleted = Create("b", 12, 18, original);

        Assert.Equal("the end of a", Select([original, Create("b", 20, 30, original)], 15));
        Assert.Equal("a", Select([original, Create("b", 20, 30, original, forkIndex: 101)], 15));
        Assert.Equal("a", Select([original, WithoutIdentity(Create("b", 20, 30))], 15));
        Assert.Equal("a", Select([original, Create("c", 20, 30, deleted)], 15));
    }

    private static string Select(List<StoredHistory> histories, int? minute = null)
    {
        var selection = HistorySelection.Make(histories, minute is { } given ? Noon.AddMinutes(given) : null, site: "here");
        Assert.Equal(selection.Candidates.Count > 1, selection.Doubt is not null);
        var names = string.Join(" or ", selection.Candidates.Select(static history => history.Folder.ClusterId));
        return selection.IsAfterEnd ? $"the end of {names}" : names;
    }

    /// <param name="parent">Without one, the cluster was created empty.</param>
    /// <param name="revision">By default, it grows with the time.</param>
    private static StoredHistory Create(
        string id, int from, int to, StoredHistory? parent = null, string? site = null, long? revision = null, ulong forkIndex = 100)
    {
        var folder = new ClusterLocation("default", "sample", id);
        var history = parent is null
            ? new HistoryDescription(Id: null, BeganAt: null, BeganEmpty: true, [])
            : new HistoryDescription(id, Noon.AddMinutes(from), BeganEmpty: false, [
                new(ClusterId: null, parent.Description?.Id, parent.Description?.BeganAt, $"{parent.Folder}", forkIndex),
                .. parent.Ancestors,
            ]);
        var backup = SampleBackups.Create(index: 1, Noon.AddMinutes(from));
        backup = backup with { Manifest = backup.Manifest with { Revision = revision ?? from + 2, History = history, Site = site } };
        var segment = new StoredSegment(new(folder, Chain: 2, First: 2, Last: 100, Checksum: ""), Bytes: 1);
        var chain = new LogChain(Start: 2, [segment], new($"{segment.Name}", Noon.AddMinutes(to), Schedule: null), HeadFailure: null);
        return new(folder, new([backup], [], new HashSet<Agent.Stores.StoredObject>()), new([chain]));
    }

    private static StoredHistory WithoutIdentity(StoredHistory history)
    {
        var backup = history.Catalog.Backups[0];
        var older = backup with { Manifest = backup.Manifest with { History = null } };
        return history with { Catalog = history.Catalog with { Backups = [older] } };
    }
}
