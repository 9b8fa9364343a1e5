// SPDX-License-Identifier: Apache-2.0

using Microsoft.Playwright;

namespace Raft.Lab.Tests;

internal static class LabBrowser
{
    public static string File { get; } = Repository.Find("artifacts/lab/raft-lab.html");

    /// <summary>Opens the lab and waits until the consensus core is running.</summary>
    public static async Task<OpenPage> OpenLabAsync(
        this Browser browser, string fragment = "", ColorScheme scheme = ColorScheme.Light, int width = 1400)
    {
        Assert.True(System.IO.File.Exists(File), $"{File} does not exist; run 'make lab'");
        var open = await browser.OpenFileAsync(File, fragment, scheme, width);
        await open.Page.WaitForFunctionAsync("() => document.documentElement.dataset.ready");
        return open;
    }

    /// <summary>Selects an experiment and skips to its end, without waiting for the animation.</summary>
    public static async Task ShowEndAsync(this OpenPage open, string experiment)
    {
        await open.Page.Locator($"[data-experiment='{experiment}']").ClickAsync();
        await open.ShowEndAsync();
    }

    public static async Task ShowEndAsync(this OpenPage open)
    {
        await open.Page.WaitForFunctionAsync("() => lab.player.isPlaying && lab.run.end >= lab.experiment.end");
        await open.EvaluateAsync<object>("lab.player.isPlaying = false, lab.show(lab.experiment.end)");
    }
}
