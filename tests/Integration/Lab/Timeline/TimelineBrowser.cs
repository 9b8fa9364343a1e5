// SPDX-License-Identifier: Apache-2.0

using Microsoft.Playwright;

namespace Raft.Timeline.Tests;

internal static class TimelineBrowser
{
    /// <summary>Opens a run's timeline page. The <c>timeline</c> variable holds its model.</summary>
    public static async Task<OpenPage> OpenAsync(this Browser browser, SyntheticRun run, string fragment = "", ColorScheme scheme = ColorScheme.Light)
    {
        var file = Path.Combine(browser.Folder.FullName, $"{Guid.NewGuid():n}.html");
        run.Recorder.WriteHtml(file);
        var open = await browser.OpenFileAsync(file, fragment, scheme);
        await open.Page.WaitForFunctionAsync("() => window.timeline?.drawing.shown");
        return open;
    }
}
