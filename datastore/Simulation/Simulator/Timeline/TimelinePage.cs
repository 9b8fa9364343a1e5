// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Resources;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;

namespace Raft.Simulation.Timeline;

/// <summary>
/// Assembles the page from the files in <c>Page/</c>. The page is self-contained, and its content security policy prevents it from loading
/// anything. It can be opened from disk, sent by email, or kept as an artifact of a failed build.
/// </summary>
internal static partial class TimelinePage
{
    private static readonly string[] Scripts =
    [
        "steps.js", "model.js", "scale.js", "theme.js", "drawing.js", "arrows.js", "marks.js", "minimap.js", "details.js", "search.js",
        "timeline.js", "controls.js",
    ];

    /// <summary>Returns the HTML page for a recorded run.</summary>
    /// <param name="title">The title, which this method escapes.</param>
    /// <param name="json">The recorded run, which must be safe inside a script element.</param>
    public static string Of(string title, string json)
    {
        var parts = new ResourceManager("Raft.Simulation.Timeline.Page", typeof(TimelinePage).Assembly);
        string Part(string name) => parts.GetString(name) ?? throw new InvalidOperationException($"{name} is not embedded");
        var script = string.Concat(Scripts.Select(Part));
        var style = Part("colors.css") + Part("timeline.css");

        // Substitute in a single pass, so that placeholders inside recorded text are left alone.
        return Placeholder().Replace(Part("timeline.html"), match => match.Groups["name"].Value switch
        {
            "title" => WebUtility.HtmlEncode(title),
            "style" => style,
            "style-hash" => HashOf(style),
            "script" => script,
            "script-hash" => HashOf(script),
            "data" => json,
            var other => throw new InvalidOperationException($"unknown placeholder {other}"),
        });
    }

    // Returns the CSP hash source that allows an inline script or style (CSP level 2).
    private static string HashOf(string text) => $"'sha256-{Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(text)))}'";

    [GeneratedRegex(@"\{\{(?<name>[a-z-]+)\}\}")]
    private static partial Regex Placeholder();
}
