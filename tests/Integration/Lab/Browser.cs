// SPDX-License-Identifier: Apache-2.0

using Microsoft.Playwright;

[assembly: AssemblyFixture(typeof(Browser))]
[assembly: Trait("Needs", "extras")]

namespace Raft.Tests;

/// <summary>
/// A Chromium instance shared by all tests in a project. Chromium must be installed on the system, so that Playwright does not have to
/// download a browser; the NuGet package contains the driver.
/// </summary>
public sealed class Browser : IAsyncLifetime
{
    private static readonly string[] Names = ["chromium", "chromium-browser", "google-chrome"];
    private IPlaywright? _playwright;
    private IBrowser? _browser;

    /// <summary>A temporary directory for the pages that the tests generate.</summary>
    public DirectoryInfo Folder { get; } = Directory.CreateTempSubdirectory("raft-pages-");

    public async ValueTask InitializeAsync()
    {
        _playwright = await Playwright.CreateAsync();
        _browser = await _playwright.Chromium.LaunchAsync(new BrowserTypeLaunchOptions
        {
            ExecutablePath = FindExecutable(),
            ChromiumSandbox = !Environment.IsPrivilegedProcess, // The sandbox does not work when running as root.
            Args = ["--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update", "--disable-sync"],
        });
    }

    /// <summary>Opens a local HTML file in the browser.</summary>
    /// <param name="file">The path of the file.</param>
    /// <param name="fragment">The URL fragment, including the leading <c>#</c>.</param>
    /// <param name="scheme">The preferred color scheme.</param>
    /// <param name="width">The viewport width in pixels. A narrow viewport also gets the height of a phone screen.</param>
    internal Task<OpenPage> OpenFileAsync(string file, string fragment = "", ColorScheme scheme = ColorScheme.Light, int width = 1400) =>
        OpenAsync(new Uri(file).AbsoluteUri + fragment, scheme, width);

    /// <summary>Opens an address, from whose server the page may load further files.</summary>
    internal async Task<OpenPage> OpenAsync(string address, ColorScheme scheme = ColorScheme.Light, int width = 1400, int? height = null)
    {
        var context = await _browser!.NewContextAsync(new BrowserNewContextOptions
        {
            ViewportSize = new ViewportSize { Width = width, Height = height ?? (width < 500 ? 844 : 900) },
            ColorScheme = scheme,
        });
        var open = new OpenPage(await context.NewPageAsync(), new Uri(address).GetLeftPart(UriPartial.Authority) + "/");
        await open.Page.GotoAsync(address);
        return open;
    }

    public async ValueTask DisposeAsync()
    {
        if (_browser is not null)
            await _browser.DisposeAsync();
        _playwright?.Dispose();
        Folder.Delete(recursive: true);
    }

    private static string FindExecutable() =>
        (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
            .SelectMany(folder => Names.Select(name => Path.Combine(folder, name)))
            .FirstOrDefault(File.Exists)
        ?? throw new FileNotFoundException($"no browser found on PATH; install one of {string.Join(", ", Names)}");
}

/// <summary>An open page that records errors, warnings and requests to other origins as problems.</summary>
internal sealed class OpenPage : IAsyncDisposable
{
    private readonly List<string> _problems = [];

    public OpenPage(IPage page, string origin)
    {
        string[] local = [origin, "data:", "blob:"];
        Page = page;
        page.Console += (_, message) =>
        {
            if (message.Type is "error" or "warning")
                _problems.Add(message.Text);
        };
        page.PageError += (_, error) => _problems.Add(error);
        page.Request += (_, request) =>
        {
            if (!Array.Exists(local, start => request.Url.StartsWith(start, StringComparison.Ordinal)))
                _problems.Add($"requests {request.Url}");
        };
    }

    public IPage Page { get; }

    public IReadOnlyList<string> Problems => _problems;

    /// <summary>Evaluates an expression in the page.</summary>
    public Task<T> EvaluateAsync<T>(string expression) => Page.EvaluateAsync<T>(expression);

    /// <summary>Saves a screenshot to the directory in the <c>SCREENSHOTS</c> environment variable, if the variable is set.</summary>
    public async Task ScreenshotAsync(string name)
    {
        if (Environment.GetEnvironmentVariable("SCREENSHOTS") is { Length: > 0 } folder)
            await Page.ScreenshotAsync(new PageScreenshotOptions { Path = Path.Combine(folder, $"{name}.png") });
    }

    public async ValueTask DisposeAsync() => await Page.Context.CloseAsync();
}
