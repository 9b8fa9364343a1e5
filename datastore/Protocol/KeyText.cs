// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.Globalization;
using System.Text;

namespace Raft.Protocol;

public static class KeyText
{
    /// <summary>Returns a key as one line of text that cannot control a terminal. Other bytes appear as <c>\xNN</c>.</summary>
    public static string Of(ReadOnlySpan<byte> key)
    {
        var text = new StringBuilder();
        for (int length; !key.IsEmpty; key = key[length..])
        {
            if (Rune.DecodeFromUtf8(key, out var letter, out length) == OperationStatus.Done && IsPrintable(letter))
            {
                text.Append(letter.ToString());
                continue;
            }

            foreach (var value in key[..length])
                text.Append(CultureInfo.InvariantCulture, $"\\x{value:x2}");
        }

        return text.ToString();
    }

    public static string Of(string name) => Of(Encoding.UTF8.GetBytes(name));

    private static bool IsPrintable(Rune letter) => Rune.GetUnicodeCategory(letter)
        is not (UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator);
}
