// SPDX-License-Identifier: Apache-2.0

using Microsoft.Playwright;

namespace Raft.Timeline.Tests;

/// <summary>Tests the page in a browser: its content, and how it responds to scrolling, clicks and key presses.</summary>
public sealed class PageTests(Browser browser)
{
    [Theory]
    [InlineData(ColorScheme.Light)]
    [InlineData(ColorScheme.Dark)]
    public async Task Shows_an_election(ColorScheme scheme)
    {
        await using var open = await browser.OpenAsync(SyntheticRun.Story(), scheme: scheme);
        await open.ScreenshotAsync($"guide-{scheme}");
        await open.Page.GetByLabel("Close").ClickAsync();

        await open.Page.Keyboard.PressAsync("n");
        await open.ScreenshotAsync($"election-{scheme}");

        Assert.Equal(5, await open.EvaluateAsync<int>("timeline.visible().lanes"));
        Assert.Equal("CFLP", await open.EvaluateAsync<string>("timeline.visible().roles"));
        Assert.True(await open.EvaluateAsync<int>("timeline.visible().arrows") >= 16);
        Assert.Equal("member 2 is Candidate in term 1", await open.Page.Locator("#details h2").TextContentAsync());
        await Assertions.Expect(open.Page.Locator(".head b")).ToHaveTextAsync(["member 1", "member 2", "member 3", "member 4", "member 5"]);
        Assert.Empty(open.Problems);
    }

    [Fact]
    public async Task Paints_roles_and_arrows_in_their_colours()
    {
        await using var open = await browser.OpenAsync(SyntheticRun.Story());
        await open.Page.Keyboard.PressAsync("n");

        foreach (var (role, name) in new[] { (1, "PreCandidate"), (2, "Candidate"), (3, "Leader") })
            Assert.True(await PaintedAsync(open, $"timeline.theme.roles[{role}]", "x - 7, y + 1"), name);
        Assert.True(await open.EvaluateAsync<bool>("""
            (() => {
              const { canvas, shapes, theme } = timeline.drawing;
              const shape = shapes.find(one => one.item.kind === 'VoteRequest' && one.arrives);
              const x = Math.round(shape.x2 - 4), y = Math.round(shape.y2 - (shape.y2 - shape.y1) * 4 / Math.abs(shape.x2 - shape.x1));
              const paper = canvas.getContext('2d').getImageData(1, 1, 1, 1).data.join();
              return canvas.getContext('2d').getImageData(x, y, 1, 1).data.join() !== paper;
            })()
            """));
    }

    [Fact]
    public async Task The_page_of_an_exercise_opens_at_the_violation()
    {
        var run = SyntheticRun.Story();
        run.Recorder.OpensAtViolation = true;

        await using var open = await browser.OpenAsync(run);

        Assert.InRange(
            await open.EvaluateAsync<double>("timeline.run.violations[0].at"), await open.EvaluateAsync<double>("timeline.visible().from"),
            await open.EvaluateAsync<double>("timeline.visible().to"));
        await Assertions.Expect(open.Page.Locator("#details")).ToContainTextAsync("index 9 holds two entries of term 2");
    }

    [Fact]
    public async Task Pressing_v_jumps_to_the_violation()
    {
        await using var open = await browser.OpenAsync(SyntheticRun.Story());
        var violation = await open.EvaluateAsync<double>("timeline.run.violations[0].at");
        Assert.True(await open.EvaluateAsync<double>("timeline.visible().to") < violation);
        await Assertions.Expect(open.Page.Locator("#outcome")).ToContainTextAsync("log matching");

        await open.Page.Keyboard.PressAsync("Escape");
        await open.Page.Keyboard.PressAsync("v");
        await open.ScreenshotAsync("violation");

        Assert.InRange(
            violation, await open.EvaluateAsync<double>("timeline.visible().from"),
            await open.EvaluateAsync<double>("timeline.visible().to"));
        await Assertions.Expect(open.Page.Locator("#details")).ToContainTextAsync("index 9 holds two entries of term 2");
        Assert.EndsWith(
            $"#t={violation}&e={await open.EvaluateAsync<int>("timeline.run.violations[0].index")}", open.Page.Url,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Clicking_an_arrow_shows_the_message_and_its_consequences()
    {
        await using var open = await browser.OpenAsync(SyntheticRun.Story());
        await open.Page.Keyboard.PressAsync("n");

        await ClickAsync(open, "timeline.run.messages.find(message => message.kind === 'VoteRequest')");
        await open.ScreenshotAsync("message");

        var details = open.Page.Locator("#details");
        await Assertions.Expect(details.Locator("h2")).ToHaveTextAsync("VoteRequest 2 → 1");
        await Assertions.Expect(details).ToContainTextAsync("delivered");
        await Assertions.Expect(details).ToContainTextAsync("Next at member 1");
        await details.GetByRole(AriaRole.Button).Filter(new LocatorFilterOptions { HasText = "VoteResponse 1 → 2" }).ClickAsync();
        await Assertions.Expect(details.Locator("h2")).ToHaveTextAsync("VoteResponse 1 → 2");
        await Assertions.Expect(details).ToContainTextAsync("Cause→VoteRequest 2 → 1");
    }

    [Fact]
    public async Task A_cause_comes_from_the_recorded_steps_and_not_from_equal_times()
    {
        var run = new SyntheticRun(2);
        var (recorder, one, two) = (run.Recorder, SyntheticRun.Id(0), SyntheticRun.Id(1));
        recorder.Sent(10, message: 1, one, two, "VoteRequest", "");
        recorder.Sent(10, message: 2, one, two, "HeartbeatRequest", "");
        recorder.Delivered(12, message: 1);
        recorder.BeginStep(14, two, step: 1);
        recorder.EndStep(14);
        recorder.Written(90, two, step: 1);
        recorder.BeginStep(93, two, step: 2);
        recorder.Sent(93, message: 3, two, one, "VoteResponse", "");
        recorder.EndStep(93);
        recorder.Delivered(93, message: 2);
        await using var open = await browser.OpenAsync(run);
        var details = open.Page.Locator("#details");

        await open.EvaluateAsync<object>("timeline.choose(timeline.run.messages[2])");
        await Assertions.Expect(details).ToContainTextAsync("CauseThe disk has completed a write.The write began after→VoteRequest");
        await Assertions.Expect(details).Not.ToContainTextAsync("HeartbeatRequest");
        await open.EvaluateAsync<object>("timeline.choose(timeline.run.messages[0])");
        await Assertions.Expect(details).ToContainTextAsync("Once its write was on disk→VoteResponse");
    }

    [Fact]
    public async Task A_search_for_a_term_finds_only_that_term()
    {
        var run = new SyntheticRun(3);
        foreach (var text in new[] { "term 3", "term 13", "term 30", "term 2, commit 3" })
            run.Recorder.Note(run.Now, SyntheticRun.Id(2), text);
        await using var open = await browser.OpenAsync(run);

        Assert.Equal(1, await open.EvaluateAsync<int>("timeline.find('Term  3')"));
        Assert.Equal(1, await open.EvaluateAsync<int>("timeline.find('2,')"));
    }

    [Fact]
    public async Task Clicking_a_bar_or_a_marker_shows_its_details()
    {
        await using var open = await browser.OpenAsync(SyntheticRun.Story());
        var details = open.Page.Locator("#details");

        await open.EvaluateAsync<object>("timeline.goTo(timeline.run.victories[0].at)");
        await ClickAsync(open, "timeline.run.victories[0]");
        await Assertions.Expect(details).ToContainTextAsync("Candidate → Leader");

        await open.EvaluateAsync<object>("timeline.goTo(timeline.run.faults[1].at)");
        await ClickAsync(open, "timeline.run.faults[1]");
        await Assertions.Expect(details.Locator("h2")).ToHaveTextAsync("crash of 2");
        await open.ScreenshotAsync("crash");

        // The first start of a member is not shown as a restart.
        Assert.Equal(1, await open.EvaluateAsync<int>("timeline.run.sides.filter(item => item.type === 'up').length"));
    }

    [Fact]
    public async Task A_search_finds_all_matches_and_selects_them_in_turn()
    {
        await using var open = await browser.OpenAsync(SyntheticRun.Story());

        await open.Page.Keyboard.PressAsync("/");
        await open.Page.Keyboard.TypeAsync("lost by the network");
        await Assertions.Expect(open.Page.Locator("#found")).ToHaveTextAsync("4");
        await open.Page.Keyboard.PressAsync("Enter");
        await Assertions.Expect(open.Page.Locator("#found")).ToHaveTextAsync("1 / 4");
        await open.Page.Keyboard.PressAsync("Enter");
        await Assertions.Expect(open.Page.Locator("#found")).ToHaveTextAsync("2 / 4");
        await open.Page.Keyboard.PressAsync("Shift+Enter");
        await Assertions.Expect(open.Page.Locator("#found")).ToHaveTextAsync("1 / 4");
        await Assertions.Expect(open.Page.Locator("#details")).ToContainTextAsync("lost by the network");
        Assert.True(await open.EvaluateAsync<int>("timeline.visible().lost") > 0);

        await open.Page.Locator("#query").FillAsync("no such thing");
        await Assertions.Expect(open.Page.Locator("#found")).ToHaveTextAsync("0");
    }

    [Fact]
    public async Task Hidden_messages_and_members_are_not_drawn_or_searchable()
    {
        await using var open = await browser.OpenAsync(SyntheticRun.Story());
        await open.Page.Keyboard.PressAsync("n");
        var before = await open.EvaluateAsync<int>("timeline.visible().arrows");

        await open.Page.Locator("#filter").ClickAsync();
        await open.Page.GetByLabel("VoteRequest", new PageGetByLabelOptions { Exact = false }).Last.UncheckAsync();
        await open.Page.GetByLabel("member 5").UncheckAsync();

        Assert.True(await open.EvaluateAsync<int>("timeline.visible().arrows") < before);
        Assert.Equal(4, await open.EvaluateAsync<int>("timeline.visible().lanes"));
        Assert.Equal(0, await open.EvaluateAsync<int>("timeline.find('member 5 heartbeat')"));
    }

    [Fact]
    public async Task The_URL_fragment_selects_the_time()
    {
        var run = SyntheticRun.Story();
        await using var open = await browser.OpenAsync(run, $"#t={run.Now}");

        Assert.InRange(
            run.Now, await open.EvaluateAsync<double>("timeline.visible().from"),
            await open.EvaluateAsync<double>("timeline.visible().to"));
    }

    [Fact]
    public async Task Collapses_long_idle_periods()
    {
        await using var open = await browser.OpenAsync(SyntheticRun.Story());
        await open.EvaluateAsync<object>("timeline.nextViolation()");

        Assert.True(await open.EvaluateAsync<int>("timeline.visible().folds") > 0);
        Assert.True(await open.EvaluateAsync<double>("timeline.visible().to - timeline.visible().from") > 60_000);
    }

    [Fact]
    public async Task Shows_scripts_in_recorded_text_without_running_them()
    {
        const string Hostile = "</script><script>window.broken = 1</script><img src=x onerror='window.broken = 2'>";
        await using var open = await browser.OpenAsync(SyntheticRun.Story(Hostile));

        await open.EvaluateAsync<object>("timeline.choose(timeline.run.items.find(item => item.text?.includes('broken')), true)");

        Assert.Equal(Hostile, await open.Page.Locator("#details h2").TextContentAsync());
        Assert.True(await open.EvaluateAsync<bool>("window.broken === undefined"));
        Assert.Empty(open.Problems);
    }

    [Fact]
    public async Task Supports_runs_with_a_hundred_thousand_events()
    {
        var run = SyntheticRun.Long(100_000);
        await using var open = await browser.OpenAsync(run);
        await open.Page.Keyboard.PressAsync("Escape");
        Assert.True(await open.EvaluateAsync<int>("timeline.visible().arrows") < 2_500);

        for (var part = 1; part < 10; part++)
        {
            var seen = await open.EvaluateAsync<double[]>($$"""
                (() => { timeline.scroller.scrollTop = timeline.scale.length * {{part}} / 10; timeline.draw();
                         const seen = timeline.visible(); return [seen.from, seen.arrows, seen.lanes]; })()
                """);
            Assert.InRange(seen[0], 1, run.Now);
            Assert.True(seen[1] > 0, $"no arrow at part {part}");
            Assert.Equal(5, seen[2]);
        }

        await open.ScreenshotAsync("long");
        await open.Page.Keyboard.PressAsync("0");
        Assert.True(await open.EvaluateAsync<double>("timeline.visible().to - timeline.visible().from") > run.Now * 0.9);
        await open.ScreenshotAsync("long-whole");
        await open.Page.Keyboard.PressAsync("v");
        Assert.True(await open.EvaluateAsync<int>("timeline.find('lost')") > 50);
        Assert.Empty(open.Problems);
    }

    private static async Task ClickAsync(OpenPage open, string item)
    {
        var place = await open.EvaluateAsync<float[]>($"(() => {{ const at = timeline.placeOf({item}); return [at.x, at.y]; }})()");
        await open.Page.Locator("#canvas").ClickAsync(new LocatorClickOptions { Position = new Position { X = place[0], Y = place[1] } });
    }

    // Whether a visible bar has the given colour. `where` is a position relative to the start of a state.
    private static Task<bool> PaintedAsync(OpenPage open, string colour, string where) => open.EvaluateAsync<bool>($$"""
        (() => {
          const { run, drawing } = timeline, context = drawing.canvas.getContext('2d');
          const probe = new OffscreenCanvas(1, 1).getContext('2d');
          probe.fillStyle = {{colour}};
          probe.fillRect(0, 0, 1, 1);
          const wanted = probe.getImageData(0, 0, 1, 1).data.join();
          return run.states.flat().some(state => {
            const x = drawing.lanes[state.member], y = Math.ceil(drawing.y(state.at));
            return y > 0 && y < drawing.height && context.getImageData({{where}}, 1, 1).data.join() === wanted;
          });
        })()
        """);
}
