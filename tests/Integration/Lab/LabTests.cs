// SPDX-License-Identifier: Apache-2.0

using Microsoft.Playwright;
using Raft.Consensus;
using Raft.World;
using Raft.World.Rules;

namespace Raft.Lab.Tests;

/// <summary>Tests the lab in a browser. No test depends on the speed of the animation.</summary>
public sealed class LabTests(Browser browser)
{
    private const int BytesMax = 4_000_000;

    [Theory]
    [InlineData(ColorScheme.Light, 1400)]
    [InlineData(ColorScheme.Dark, 1400)]
    [InlineData(ColorScheme.Light, 390)]
    public async Task Opens_from_a_local_file_without_network_requests(ColorScheme scheme, int width)
    {
        await using var open = await browser.OpenLabAsync(scheme: scheme, width: width);

        await open.EvaluateAsync<object>("lab.player.isPlaying = false, lab.show(1200)");
        await open.ScreenshotAsync($"lab-{scheme}-{width}");

        await Assertions.Expect(open.Page.GetByLabel("member 3, leader, term 2")).ToBeVisibleAsync();
        Assert.True(
            await open.EvaluateAsync<bool>("document.documentElement.scrollWidth <= innerWidth"), "the page is wider than the window");
        Assert.Empty(open.Problems);
    }

    [Theory]
    [InlineData("early-vote-request", "Leader Completeness", "!= MessageKind.VoteRequest")]
    [InlineData("unknown-removal", "Progress", "remaining) => true")]
    public async Task Opens_a_counterexample_of_the_exhaustive_check(string rule, string violated, string code)
    {
        await using var open = await browser.OpenLabAsync($"#{Scenario.Parse(BrokenRules.Find(rule).Example) with { Rule = rule }}");

        await Assertions.Expect(open.Page.Locator("#violation")).ToContainTextAsync(violated, new() { Timeout = 60_000 });
        await Assertions.Expect(open.Page.Locator("pre.broken")).ToContainTextAsync(code);
        Assert.Empty(open.Problems);
    }

    [Fact]
    public void The_lab_file_stays_within_its_size_limit() => Assert.InRange(new FileInfo(LabBrowser.File).Length, 1, BytesMax);

    [Fact]
    public async Task Figure_8_loses_a_committed_entry_only_under_the_broken_rule()
    {
        await using var open = await browser.OpenLabAsync();
        var violation = open.Page.Locator("#violation");

        await open.ShowEndAsync("figure-8");
        await open.ScreenshotAsync("lab-figure-8");
        await Assertions.Expect(violation).ToContainTextAsync("Leader Completeness");

        await open.Page.GetByRole(AriaRole.Button, new() { Name = "Rule holds" }).ClickAsync();
        await open.ShowEndAsync();
        await Assertions.Expect(violation).ToContainTextAsync("No violation");

        // The rule only prevents the entry from being committed; the entry can still be overwritten.
        await Assertions.Expect(open.Page.GetByLabel("member 5, leader")).ToBeVisibleAsync();
        await Assertions.Expect(open.Page.Locator("#events")).ToContainTextAsync("Member 3 removes \"b\"");
        Assert.Empty(open.Problems);
    }

    [Fact]
    public async Task Every_experiment_ends_with_its_expected_outcome()
    {
        await using var open = await browser.OpenLabAsync();
        var experiments = await open.EvaluateAsync<string[][]>(
            "JSON.parse(document.getElementById('experiment-data').textContent)"
            + ".map(one => [one.id, one.violation ?? 'No violation', one.code])");

        foreach (var experiment in experiments)
        {
            await open.ShowEndAsync(experiment[0]);
            await Assertions.Expect(open.Page.Locator("#violation")).ToContainTextAsync(experiment[1]);
            await Assertions.Expect(open.Page.Locator($"#source [data-code='{experiment[2]}'] pre").First).ToContainTextAsync(";");
            Assert.True(
                await open.EvaluateAsync<bool>(
                    "[...document.querySelectorAll('.code pre, .code p')].every(one => one.scrollHeight <= one.clientHeight + 1)"),
                $"the code of '{experiment[0]}' is cut off");
        }

        Assert.Empty(open.Problems);
    }

    [Fact]
    public async Task The_durable_vote_experiment_shows_where_the_vote_is_written_and_lost()
    {
        await using var open = await browser.OpenLabAsync();

        await open.ShowEndAsync("durable-vote");

        await Assertions.Expect(open.Page.Locator("#source pre").First)
            .ToHaveTextAsync("var state = new HardState(raft.CurrentTerm, raft.VotedFor, raft.CommitIndex);");
        await Assertions.Expect(open.Page.Locator("#source .broken")).ToHaveTextAsync("state with { Vote = MemberId.None }");
        await Assertions.Expect(open.Page.Locator("#source")).ToContainTextAsync("(see Membership)");
        await Assertions.Expect(open.Page.Locator("#violation")).ToContainTextAsync("term 2 with no vote");
        await open.ScreenshotAsync("lab-durable-vote");
    }

    [Fact]
    public async Task A_link_produces_the_same_state_in_the_browser_as_in_a_native_run()
    {
        var scenario = Scenario.Parse("members=5&seed=3&do=10+timeout+1,1000+put+a,2000+cut+1+/+2+3+4+5,5000+heal&at=40000");
        var native = new Recorder(scenario);
        native.Record(0, scenario.Until);

        await using var open = await browser.OpenLabAsync($"#{scenario}&state={native.Hash}");

        Assert.Equal(native.Hash, await open.EvaluateAsync<string>("lab.state.hash"));
        Assert.Equal(scenario.ToString() + $"&state={native.Hash}", await open.EvaluateAsync<string>("lab.link()"));
        await Assertions.Expect(open.Page.Locator("#notice")).ToBeEmptyAsync();
    }

    [Theory]
    [InlineData("#do=9000+explode+1", "unknown verb")]
    [InlineData("#recording=H4sI", "whole link")]
    [InlineData("#v=2", "version")]
    [InlineData("#rule=%3Cimg%3E", "<img>")]
    public async Task An_invalid_link_shows_an_error_dialog(string link, string reason)
    {
        await using var open = await browser.OpenLabAsync(link);

        await Assertions.Expect(open.Page.GetByRole(AriaRole.Dialog)).ToContainTextAsync(reason);
        Assert.Equal("election", await open.EvaluateAsync<string>("lab.experiment.id"));
        Assert.Empty(open.Problems);
    }

    [Fact]
    public async Task A_write_goes_to_the_selected_leader()
    {
        await using var open = await browser.OpenLabAsync("#do=10+timeout+1,1000+put+a,3000+cut+1+/+2+3,5150+timeout+2&at=5700");

        await open.Page.GetByLabel("member 1, leader").PressAsync("Enter");
        await open.Page.Keyboard.PressAsync("w");

        Assert.Equal("put b 1", await open.EvaluateAsync<string>("lab.scenario.script.at(-1).what"));
    }

    [Fact]
    public async Task A_network_link_can_be_cut_with_the_keyboard()
    {
        await using var open = await browser.OpenLabAsync("#do=10+timeout+1&at=1500");

        await open.Page.GetByLabel("link between 1 and 2, connected").PressAsync("Tab");
        await open.Page.Keyboard.PressAsync("Enter");
        await open.Page.Keyboard.PressAsync("Enter");
        await open.Page.WaitForFunctionAsync("() => lab.player.isPlaying");

        await Assertions.Expect(open.Page.GetByLabel("link between 1 and 3, cut")).ToBeFocusedAsync();
    }

    [Fact]
    public async Task Opens_the_timeline_of_a_simulator_seed()
    {
        await using var open = await browser.OpenLabAsync("#members=3");

        var timeline = await open.Page.RunAndWaitForPopupAsync(() => open.Page.GetByText("Seed 42 ↗").ClickAsync());

        await timeline.Locator("#seed", new() { HasText = "42" }).WaitForAsync();
        Assert.Empty(await timeline.PageErrorsAsync());
        Assert.Empty(open.Problems);
    }

    [Fact]
    public async Task Opens_the_recording_of_a_failed_test()
    {
        var cluster = Cluster.Run(Scenario.Parse("do=10+timeout+1&at=20"));
        var recording = new TestRecording();
        foreach (var member in cluster.Members)
            recording.AddMember(member.Id, () => member.Core, member.Disk);
        recording.AddStep(cluster.Network.InFlight.First(static one => one.Message.Kind == MessageKind.PreVoteRequest).Message, true);
        cluster.RunTo(1000);

        await using var open = await browser.OpenLabAsync($"#{recording.Finish("An election", "expected <b>")}");

        await Assertions.Expect(open.Page.Locator("#intro")).ToContainTextAsync("expected <b>");
        await Assertions.Expect(open.Page.GetByLabel("member 1, leader")).ToBeVisibleAsync();
        await open.Page.Keyboard.PressAsync("ArrowLeft");
        await Assertions.Expect(open.Page.GetByLabel("member 1, pre-candidate")).ToBeVisibleAsync();
        Assert.Empty(open.Problems);
    }

    [Fact]
    public async Task A_learner_can_be_added_in_free_play()
    {
        await using var open = await browser.OpenLabAsync("#do=10+timeout+1&at=1500");

        await open.Page.GetByRole(AriaRole.Button, new() { Name = "Add a learner" }).ClickAsync();
        await open.Page.WaitForFunctionAsync("() => lab.player.isPlaying");
        await open.EvaluateAsync<object>("lab.pause(), lab.show(4000)");

        await Assertions.Expect(open.Page.GetByLabel("member 4, follower, term 2, learner")).ToBeVisibleAsync();
    }

    [Fact]
    public async Task Opening_an_experiment_cancels_the_search()
    {
        await using var open = await browser.OpenLabAsync("#rule=outdated-candidate");

        await open.Page.EvaluateAsync("() => Promise.all([lab.search(), document.querySelector('[data-experiment=write]').click()])");

        Assert.Equal("write", await open.EvaluateAsync<string>("lab.experiment.id"));
    }

    [Fact]
    public async Task An_experiment_can_be_run_with_only_the_keyboard()
    {
        await using var open = await browser.OpenLabAsync();
        var keyboard = open.Page.Keyboard;

        await open.Page.Locator("[data-experiment='durable-vote']").FocusAsync();
        await keyboard.PressAsync("Enter");
        await open.Page.WaitForFunctionAsync("() => lab.experiment.id === 'durable-vote' && lab.player.isPlaying");
        await open.EvaluateAsync<object>("lab.player.isPlaying = false, lab.show(0)");
        await Assertions.Expect(open.Page.Locator("[data-experiment='durable-vote']")).ToBeFocusedAsync();
        await keyboard.PressAsync("v");
        await Assertions.Expect(open.Page.Locator("#violation")).ToContainTextAsync("Durable Vote");
        await keyboard.PressAsync("v");
        await keyboard.PressAsync("v");
        await Assertions.Expect(open.Page.Locator("#violation")).ToContainTextAsync("Election Safety");
        await keyboard.PressAsync("b");
        await open.ShowEndAsync();
        await Assertions.Expect(open.Page.Locator("#violation")).ToContainTextAsync("No violation");
    }

    [Fact]
    public async Task Acting_at_an_earlier_time_starts_a_branch_that_can_be_undone()
    {
        await using var open = await browser.OpenLabAsync();
        await open.ShowEndAsync("partition");

        await open.EvaluateAsync<object>("lab.show(1500)");
        await open.Page.GetByLabel("member 1, leader").ClickAsync();
        await open.Page.GetByRole(AriaRole.Menuitem, new() { Name = "Crash the process" }).ClickAsync();
        await open.Page.WaitForFunctionAsync("() => lab.scenario.script.length === 3");
        await Assertions.Expect(open.Page.GetByLabel("member 1, stopped")).ToBeVisibleAsync();

        await open.Page.Keyboard.PressAsync("u");
        await open.Page.WaitForFunctionAsync("() => lab.scenario.script.length === 6");
    }

    [Fact]
    public async Task The_search_shows_a_counterexample_until_the_next_seed()
    {
        await using var open = await browser.OpenLabAsync("#members=3&rule=outdated-candidate");

        await open.Page.GetByRole(AriaRole.Button, new() { Name = "Find a counterexample" }).ClickAsync();
        await open.ShowEndAsync();

        await Assertions.Expect(open.Page.Locator("#violation")).ToContainTextAsync("Damage");
        await Assertions.Expect(open.Page.Locator("#intro")).ToContainTextAsync("found this counterexample");

        await open.Page.GetByRole(AriaRole.Button, new() { Name = "New random seed" }).ClickAsync();

        await Assertions.Expect(open.Page.Locator("#intro")).ToContainTextAsync("Select a member");
    }
}
