// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Raft.Lab.Tests.Site;

/// <summary>Uses the manual's site in a browser. Any request to another host counts as a problem.</summary>
public sealed partial class SiteTests(Browser browser, SiteServer site) : IClassFixture<SiteServer>
{
    [Theory]
    [InlineData(ColorScheme.Light, 1400)]
    [InlineData(ColorScheme.Dark, 1400)]
    [InlineData(ColorScheme.Light, 390)]
    [InlineData(ColorScheme.Dark, 390)]
    public async Task The_sidebar_leads_to_pages_that_fit_the_window(ColorScheme scheme, int width)
    {
        await using var open = await browser.OpenAsync(site.Address, scheme, width);

        string[] titles =
        [
            "Guarantees", "Raft manual", "A deployment on Kubernetes", "Troubleshooting", "Errors", "Operate plain machines", "Performance",
            "Architecture",
        ];
        foreach (var title in titles)
        {
            var link = open.Page.Locator("nav.sidebar").GetByRole(AriaRole.Link, new() { Name = title, Exact = true });
            if (width < 500)
                await open.Page.GetByLabel("Toggle Table of Contents").ClickAsync();
            await link.ClickAsync();

            await Expect(open.Page.Locator("main h1")).ToHaveTextAsync(title);
            await open.Page.WaitForLoadStateAsync(LoadState.NetworkIdle);
            await open.ScreenshotAsync($"site-{title}-{scheme}-{width}");
            Assert.True(await open.EvaluateAsync<bool>("document.documentElement.scrollWidth <= innerWidth"), $"{title} is too wide");
        }

        await Expect(open.Page.Locator(".diagram svg")).ToContainTextAsync("Consensus");
        await Expect(open.Page.Locator("html")).ToHaveCSSAsync("color-scheme", scheme == ColorScheme.Dark ? "dark" : "light");
        Assert.Empty(open.Problems);
    }

    [Theory]
    [InlineData("Error: ", "etcdserver: mvcc: database space exceeded", "Free space")]
    [InlineData("rpc error: code = ResourceExhausted desc = ", "etcdserver: too many requests", "Troubleshooting")]
    [InlineData("", "raftserver: this cluster is frozen for the promotion of its standby; use that cluster", "Troubleshooting")]
    [InlineData("", "etcdserver: corrupt cluster", "RaftDataCorrupt")]
    [InlineData("", "etcdserver: no leader", "Troubleshooting")]
    public async Task The_first_result_for_a_pasted_error_leads_to_its_remedy(string prefix, string message, string guide)
    {
        await using var open = await browser.OpenAsync(site.Address);

        await open.Page.GetByLabel("Toggle Searchbar").ClickAsync();
        await open.Page.GetByRole(AriaRole.Searchbox).PressSequentiallyAsync(prefix + message);
        await Expect(open.Page.Locator(".searchresults-header")).ToContainTextAsync(message);
        await open.ScreenshotAsync($"site-search-{guide}");
        await open.Page.Locator(".searchresults-outer a").First.ClickAsync();

        await Expect(open.Page.Locator(":target")).ToHaveTextAsync(message);
        await Expect(open.Page.Locator(":target")).ToBeInViewportAsync();
        await open.ScreenshotAsync($"site-result-{guide}");
        await open.Page.Locator(":target + p a").First.ClickAsync();
        await Expect(open.Page.Locator("main h1")).ToHaveTextAsync(guide);
        Assert.Empty(open.Problems);
    }

    [Theory]
    [InlineData("quotaBackendBytes", "reference/raftcluster|how-to/free-space")]
    [InlineData("restore", "how-to/back-up-and-restore")]
    [InlineData("backup", "how-to/back-up-and-restore")]
    [InlineData("install", "how-to/install-operator")]
    [InlineData("context deadline exceeded", "reference/errors|troubleshooting")]
    [InlineData("consistency guarantees", "guarantees")]
    [InlineData("x509: certificate signed by unknown authority", "troubleshooting")]
    public async Task A_search_finds_the_guide_first_and_no_decision(string words, string pages)
    {
        await using var open = await browser.OpenAsync(site.Address);

        await open.Page.GetByLabel("Toggle Searchbar").ClickAsync();
        await open.Page.GetByRole(AriaRole.Searchbox).PressSequentiallyAsync(words);

        await Expect(open.Page.Locator(".searchresults-header")).ToContainTextAsync(words);
        await Expect(open.Page.Locator(".searchresults-outer a").First).ToHaveAttributeAsync("href", new Regex($"^({pages})\\.html"));
        await Expect(open.Page.Locator(".searchresults-outer a[href^='decisions/']")).ToHaveCountAsync(0);
        Assert.Empty(open.Problems);
    }

    [Theory]
    [InlineData("architecture")]
    [InlineData("deployment")]
    [InlineData("request-paths")]
    public async Task A_diagram_is_legible_on_a_phone(string page)
    {
        await using var open = await browser.OpenAsync($"{site.Address}explanation/{page}.html", width: 390);
        var diagram = open.Page.Locator(".diagram svg").First;

        var scale = await diagram.EvaluateAsync<double>("svg => svg.getBoundingClientRect().width / svg.viewBox.baseVal.width");

        await diagram.ScrollIntoViewIfNeededAsync();
        await open.ScreenshotAsync($"site-diagram-{page}");
        Assert.InRange(scale, 0.74, 1.01);
        Assert.True(await open.EvaluateAsync<bool>("document.documentElement.scrollWidth <= innerWidth"), "the page is too wide");
    }

    [Fact]
    public async Task The_link_of_an_alert_opens_its_runbook()
    {
        await using var open = await browser.OpenAsync($"{site.Address}runbooks/RaftNoLeader.md");

        await Expect(open.Page.Locator("main h1")).ToHaveTextAsync("RaftNoLeader");
    }

    [Fact]
    public void Each_link_leads_to_a_file_and_a_heading_of_the_site()
    {
        var pages = Directory.EnumerateFiles(SiteServer.Folder, "*.html", SearchOption.AllDirectories)
            .Where(file => Path.GetFileName(file) is not ("raft-lab.html" or "404.html")).ToDictionary(file => file, File.ReadAllText);
        var links = (
            from page in pages
            from link in Link().Matches(page.Value)
            let path = WebUtility.HtmlDecode(link.Groups["path"].Value)
            let file = path.Length == 0 ? page.Key : Path.GetFullPath(path, Path.GetDirectoryName(page.Key)!)
            select (Page: page.Key, File: file, Id: link.Groups["id"].Value)).ToList();

        Assert.True(links.Count > pages.Count, "the pages have no links");
        Assert.Empty(
            from link in links
            let hasHeading = link.Id.Length == 0 || !pages.ContainsKey(link.File)
                || pages[link.File].Contains($"id=\"{link.Id}\"", StringComparison.Ordinal)
            where !File.Exists(link.File) || !hasHeading
            select $"{Path.GetFileName(link.Page)}: {Path.GetFileName(link.File)}#{link.Id}");
    }

    [GeneratedRegex("(?:href|src)=\"(?<path>[^\"#:]*)(?:#(?<id>[^\"]*))?\"")]
    private static partial Regex Link();
}
