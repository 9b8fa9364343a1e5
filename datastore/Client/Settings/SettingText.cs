// SPDX-License-Identifier: Apache-2.0

using System.Text;

namespace Raft.Client.Settings;

/// <summary>Reads text as editors and shells save it. Binary keys and shared secrets must not pass through here.</summary>
public static class SettingText
{
    public const char ByteOrderMark = '\uFEFF';

    public static string ReadFile(string path) => Decode(File.ReadAllBytes(path));

    /// <summary>Follows a byte order mark. Without one, the zero bytes of the first two characters reveal UTF-16.</summary>
    public static string Decode(byte[] bytes)
    {
        var unmarked = bytes switch
        {
            [not 0, 0, not 0, 0, ..] => Encoding.Unicode,
            [0, not 0, 0, not 0, ..] => Encoding.BigEndianUnicode,
            _ => Encoding.UTF8,
        };
        using var reader = new StreamReader(new MemoryStream(bytes), unmarked, detectEncodingFromByteOrderMarks: true);
        return reader.ReadToEnd();
    }

    /// <summary>Removes the spaces, line ends and byte order marks around a value, and then one pair of quotes.</summary>
    public static string Clean(string text) => Trim(text) is var trimmed && IsQuoted(trimmed) ? trimmed[1..^1] : trimmed;

    public static string Trim(string text) => text.Trim().Trim(ByteOrderMark).Trim();

    public static bool IsQuoted(string text) => text is ['"', .., '"'] or ['\'', .., '\''];
}
