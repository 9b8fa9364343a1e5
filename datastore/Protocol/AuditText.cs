// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Raft.Protocol;

/// <summary>Keys and names as the audit log shows them. Unlike <see cref="KeyText"/>, the text can be read back.</summary>
public static partial class AuditText
{
    /// <summary>Every line of the audit log starts with this.</summary>
    public const string LineStart = "{\"audit\":";

    private const int BytesMax = 512;

    /// <summary>Whether the bytes are their own text, as most keys are.</summary>
    public static bool IsPlain(ReadOnlySpan<byte> bytes) =>
        bytes.Length <= BytesMax && !bytes.ContainsAnyExceptInRange((byte)' ', (byte)'~') && !bytes.Contains((byte)'\\');

    /// <summary>Escapes backslashes too, so that no key can imitate an escape, or the mark at the end of a text that was cut.</summary>
    public static string Of(ReadOnlySpan<byte> bytes)
    {
        var kept = bytes[..Math.Min(bytes.Length, BytesMax)];
        var parts = new List<string>();
        foreach (var part in kept.Split((byte)'\\'))
            parts.Add(KeyText.Of(kept[part]));
        var text = string.Join(@"\x5c", parts);
        return kept.Length == bytes.Length ? text : string.Create(CultureInfo.InvariantCulture, $@"{text}\...({bytes.Length} bytes)");
    }

    /// <summary>Returns the bytes of a text, or their start if it was cut.</summary>
    public static (byte[] Bytes, bool IsCut) Parse(string text)
    {
        var cut = text.IndexOf(@"\...", StringComparison.Ordinal);

        // The captured digits are at the odd positions.
        var parts = Escape().Split(cut < 0 ? text : text[..cut]);
        var bytes = parts.SelectMany(static (part, at) => at % 2 == 1 ? Convert.FromHexString(part) : Encoding.UTF8.GetBytes(part));
        return ([.. bytes], cut >= 0);
    }

    [GeneratedRegex(@"\\x([0-9a-f]{2})")]
    private static partial Regex Escape();
}
