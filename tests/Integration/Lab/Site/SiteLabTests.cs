// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Raft.Lab.Tests.Site;

/// <summary>Uses the lab as a reader of the manual's site does.</summary>
public sealed class SiteLabTests(Browser browser, SiteServer site) : IClassFixture<SiteServer>
{
    private const int PressesMax = 500;

    /// <summary>Scrolls to each control and each text of the stage, and returns those that are covered or cut off.</summary>
    private const string FindCovered = """
        [...document.querySelectorAll('button, a, select, input, summary, #intro p, #caption p')]
          .filter(one => one.checkVisibility())
          .filter(one => {
            one.scrollIntoView({ block: 'nearest' });
            const { x, y, width, height } = one.getBoundingClientRect();
            const isTopmost = one.contains(document.elementFromPoint(x + width / 2, y + height / 2));
            return !isTopmost || one.scrollWidth > one.clientWidth + 1;
          })
          .map(one => one.textContent)
        """;

    [Theory]
    [InlineData(1280, 800, ColorScheme.Light)]
    [InlineData(1366, 650, ColorScheme.Dark)]
    [InlineData(390, 844, ColorScheme.Light)]
    [InlineData(360, 640, ColorScheme.Dark)]
    public async Task The_keyboard_steps_to_each_conclusion_and_nothing_is_covered(int width, int height, ColorScheme scheme)
    {
        await using var open = await browser.OpenAsync($"{site.Address}tutorials/learn-raft.html", scheme, width, height);
        await open.Page.Locator("main").GetByRole(AriaRole.Link, new() { Name = "the lab", Exact = true }).ClickAsync();
        await WaitUntilReadyAsync(open);
        var experiments = await open.EvaluateAsync<string[]>("lab.view.experiments.slice(1).map(one => one.id)");

        foreach (var id in experiments)
        {
            await open.Page.WaitForFunctionAsync($"() => lab.experiment.id === '{id}' && lab.player.isPlaying");
            await StepToTheEndAsync(open);
            await Expect(open.Page.GetByRole(AriaRole.Button, new() { Name = "Replay" })).ToBeVisibleAsync();
            await open.ScreenshotAsync($"site-lab-{id}-{width}");
            Assert.Empty(await open.EvaluateAsync<string[]>(FindCovered));
            Assert.True(await open.EvaluateAsync<bool>("document.documentElement.scrollWidth <= innerWidth"), $"{id} is too wide");
            if (id != experiments[^1])
                await open.Page.GetByRole(AriaRole.Button, new() { Name = "Next: " }).ClickAsync();
        }

        Assert.Empty(open.Problems);
    }

    [Fact]
    public async Task The_old_address_leads_to_the_lab_which_links_back()
    {
        await using var open = await OpenLabAsync("lab.html#members=5");
        Assert.Equal(5, await open.EvaluateAsync<int>("lab.state.members.length"));

        await open.Page.GetByRole(AriaRole.Link, new() { Name = "Manual" }).ClickAsync();

        await Expect(open.Page.Locator("main h1")).ToHaveTextAsync("Raft manual");
    }

    [Fact]
    public async Task The_lab_and_the_manual_share_their_theme()
    {
        await using var open = await browser.OpenAsync(site.Address);
        await open.Page.GetByLabel("Change theme").ClickAsync();
        await open.Page.GetByRole(AriaRole.Menuitem, new() { Name = "Coal" }).ClickAsync();

        await open.Page.GotoAsync($"{site.Address}lab.html");
        await WaitUntilReadyAsync(open);
        await Expect(open.Page.Locator("html")).ToHaveCSSAsync("color-scheme", "dark");
        await open.Page.GetByLabel("Switch between light and dark").ClickAsync();
        await open.Page.GetByRole(AriaRole.Link, new() { Name = "Tour" }).ClickAsync();

        await Expect(open.Page.Locator("main h1")).ToContainTextAsync("Learn Raft");
        await Expect(open.Page.Locator("html")).ToHaveCSSAsync("color-scheme", "light");
    }

    [Fact]
    public async Task Stepping_continues_after_a_click_on_the_slider()
    {
        await using var open = await OpenLabAsync("lab.html");

        await open.Page.GetByLabel("Time", new() { Exact = true }).ClickAsync();

        await StepToTheEndAsync(open);
    }

    [Fact]
    public async Task Playing_after_a_step_pauses_at_the_conclusion()
    {
        await using var open = await OpenLabAsync("lab.html");
        await StepToTheEndAsync(open);
        await open.Page.Keyboard.PressAsync("ArrowLeft");

        await open.Page.GetByLabel("Play", new() { Exact = true }).ClickAsync();
        await open.Page.WaitForFunctionAsync("() => lab.isEnd");

        Assert.True(await open.EvaluateAsync<bool>("!lab.player.isPlaying && lab.at === lab.experiment.end"), "it has played on");
    }

    [Fact]
    public async Task On_a_phone_another_mode_plays_within_the_window()
    {
        await using var open = await browser.OpenAsync($"{site.Address}lab.html", ColorScheme.Light, 360, 640);
        await WaitUntilReadyAsync(open);
        await open.EvaluateAsync<object>("lab.open(lab.view.experiments.find(one => one.id === 'durable-vote'))");

        await open.Page.GetByRole(AriaRole.Button, new() { Name = "Rule holds" }).ClickAsync();

        await Expect(open.Page.Locator("#rings")).ToBeInViewportAsync(new() { Ratio = 0.9f });
    }

    [Theory]
    [InlineData("Rule holds")]
    [InlineData("Compare")]
    public async Task A_link_and_a_reload_restore_the_experiment_and_its_mode(string mode)
    {
        await using var open = await OpenLabAsync("lab.html");
        await open.ShowEndAsync("durable-vote");
        var selected = open.Page.Locator(".segments [aria-pressed=true]");
        await open.Page.GetByRole(AriaRole.Button, new() { Name = mode }).ClickAsync();
        await open.Page.WaitForURLAsync(new Regex("mode="));

        await open.Page.ReloadAsync();
        await WaitUntilReadyAsync(open);
        await Expect(selected).ToHaveTextAsync(mode);
        await StepToTheEndAsync(open);
        await open.Page.GetByRole(AriaRole.Button, new() { Name = "Copy link" }).ClickAsync();
        await using var copy = await OpenLabAsync(open.Page.Url[site.Address.Length..]);

        await Expect(copy.Page.Locator("#intro h2")).ToHaveTextAsync("Why must a vote be on disk?");
        await Expect(copy.Page.Locator(".segments [aria-pressed=true]")).ToHaveTextAsync(mode);
        await Expect(copy.Page.Locator("#caption")).ToHaveTextAsync((await open.Page.Locator("#caption").TextContentAsync())!);
        await Expect(copy.Page.Locator("#notice")).ToBeEmptyAsync();
    }

    [Fact]
    public async Task A_search_without_a_result_counts_its_runs_until_the_next_seed()
    {
        await using var open = await OpenLabAsync("lab.html#rule=outdated-candidate");
        var message = open.Page.Locator("#search");
        await message.WaitForAsync(new() { State = WaitForSelectorState.Attached });

        await open.EvaluateAsync<object>("lab.search(0)");
        await Expect(message).ToContainTextAsync("no counterexample in 0 random runs");
        await Expect(message).ToContainTextAsync("Show an example");
        await open.Page.GetByRole(AriaRole.Button, new() { Name = "New random seed" }).ClickAsync();

        await Expect(message).ToBeEmptyAsync();
    }

    [Theory]
    [InlineData("members=3", "k", "no leader")]
    [InlineData("members=3", "p", "no leader")]
    [InlineData("members=3", "1 s", "does not apply to member 1")]
    [InlineData("members=1", "x", "single member")]
    [InlineData("members=1", "1 i", "does not apply to member 1")]
    [InlineData("members=1&do=10+timeout+1&at=1000", "t", "No other voter")]
    public async Task An_action_that_cannot_do_what_it_says_does_nothing(string link, string keys, string notice)
    {
        await using var open = await OpenLabAsync($"lab.html#{link}");
        var before = await open.EvaluateAsync<int>("lab.scenario.script.length");

        foreach (var key in keys.Split(' '))
            await open.Page.Keyboard.PressAsync(key);

        await Expect(open.Page.Locator("#notice")).ToContainTextAsync(notice);
        Assert.Equal(before, await open.EvaluateAsync<int>("lab.scenario.script.length"));
    }

    [Theory]
    [InlineData("Seed 42 ↗", 0)]
    [InlineData("Seed 42, with a broken rule ↗", 1)]
    public async Task A_timeline_shows_the_votes_that_have_decided_its_elections(string title, int violations)
    {
        await using var open = await OpenLabAsync("lab.html#members=3");
        var page = await open.Page.RunAndWaitForPopupAsync(() => open.Page.GetByText(title).ClickAsync());
        await Expect(page.Locator("#description")).ToHaveTextAsync(new Regex(@"^The run begins with 5 voters[\w ,.:]+\.$"));
        var victories = await page.EvaluateAsync<int>("timeline.run.victories.length");

        for (var victory = 0; victory < victories; victory++)
        {
            var isSelected = $"timeline.view.chosen === timeline.run.victories[{victory}]";
            for (var presses = 0; presses < PressesMax && !await page.EvaluateAsync<bool>(isSelected); presses++)
                await page.Keyboard.PressAsync("n");
            await Expect(page.Locator("h3:has-text('Cause') + ol")).ToContainTextAsync(new Regex(@"→VoteResponse \d+ → \d+"));
        }

        await page.Keyboard.PressAsync("v");
        Assert.NotEqual(0, victories);
        Assert.Equal(violations, await page.Locator("#details .type.violation").CountAsync());
        Assert.All(await page.Locator(".head b").AllTextContentsAsync(), static name => Assert.Matches(@"^member \d+$", name));
    }

    private static Task<IJSHandle> WaitUntilReadyAsync(OpenPage open) =>
        open.Page.WaitForFunctionAsync("() => document.documentElement.dataset.ready");

    private static async Task StepToTheEndAsync(OpenPage open)
    {
        await open.Page.Keyboard.PressAsync("ArrowLeft"); // pauses
        for (var presses = 0; presses < PressesMax && await open.EvaluateAsync<bool>("lab.at < lab.experiment.end"); presses++)
            await open.Page.Keyboard.PressAsync("ArrowRight");

        Assert.True(await open.EvaluateAsync<bool>("lab.at === lab.experiment.end"), "stepping has missed the conclusion");
    }

    private async Task<OpenPage> OpenLabAsync(string address)
    {
        var open = await browser.OpenAsync(site.Address + address);
        await WaitUntilReadyAsync(open);
        return open;
    }
}
