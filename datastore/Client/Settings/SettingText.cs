// SPDX-License-Identifier: Apache-2.0

namespace Raft.Client.Settings;

/// <summary>Reads text as editors and shells save it. Binary keys and shared secrets must not pass through here.</summary>
public static class SettingText
{
    public const char ByteOrderMark = '\uFEFF';

    /// <exception cref="IOException">The file cannot be read, or is not text.</exception>
    public static string ReadFile(string path)
    {
        var text = File.ReadAllText(path);
        return text.Contains('\0', StringComparison.Ordinal) ? throw ExplainZeroBytes(path) : text;
    }

    /// <summary>Follows a byte order mark, as <see cref="File.ReadAllText(string)"/> does.</summary>
    public static string Decode(byte[] bytes)
    {
        using var reader = new StreamReader(new MemoryStream(bytes));
        return reader.ReadToEnd();
    }

    public static string DecodeLine(byte[] bytes) => Decode(bytes).TrimEnd('\r', '\n');

    /// <summary>Removes the spaces, line ends and byte order marks around a value, and then one pair of quotes.</summary>
    public static string Clean(string text) => Trim(text) is var trimmed && IsQuoted(trimmed) ? trimmed[1..^1] : trimmed;

    public static string Trim(string text) => text.Trim().Trim(ByteOrderMark).Trim();

    /// <summary>Removes the byte order mark and the carriage return that a shell leaves. Anything else can belong to a secret.</summary>
    public static string CleanSecret(string text) => (text.EndsWith('\r') ? text[..^1] : text).TrimStart(ByteOrderMark);

    public static bool IsQuoted(string text) => text is ['"', .., '"'] or ['\'', .., '\''];

    internal static IOException ExplainZeroBytes(string path) =>
        new($"{path} contains zero bytes, as UTF-16 without a byte order mark does; save it as UTF-8");
}
