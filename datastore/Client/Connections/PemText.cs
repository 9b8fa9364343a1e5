// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Raft.Client.Settings;

namespace Raft.Client.Connections;

/// <summary>
/// Reads PEM files. .NET skips a block unless white space surrounds it. Joining files leaves a byte order mark there, or nothing.
/// </summary>
public static partial class PemText
{
    /// <exception cref="IOException">The file cannot be read.</exception>
    public static string Read(string file)
    {
        // Zero bytes outside the blocks do no harm, and some tools write a final one.
        var text = File.ReadAllText(file);
        return text.Contains("-\0-\0-", StringComparison.Ordinal) ? throw SettingText.ExplainZeroBytes(file) : Clean(text);
    }

    public static string Decode(byte[] bytes) => Clean(SettingText.Decode(bytes));

    /// <param name="keyFile">Null if the key is in the certificate's file.</param>
    public static X509Certificate2 ReadPair(string certificateFile, string? keyFile) =>
        X509Certificate2.CreateFromPem(Read(certificateFile), Read(keyFile ?? certificateFile));

    /// <summary>Returns the first block whose label has an ending, such as PUBLIC KEY. .NET refuses a text with two keys.</summary>
    public static string? FindBlock(string pem, string labelEnd)
    {
        for (var rest = pem.AsSpan(); PemEncoding.TryFind(rest, out var block); rest = rest[block.Location.End..])
        {
            if (rest[block.Label].EndsWith(labelEnd, StringComparison.Ordinal))
                return rest[block.Location].ToString();
        }

        return null;
    }

    /// <summary>Passes the content of each block with a label to a reader, and returns the lines at which damaged blocks begin.</summary>
    /// <param name="read">Rejects a content with a <see cref="CryptographicException"/>.</param>
    public static List<int> ReadBlocks(string pem, string label, Action<byte[]> read)
    {
        List<int> damaged = [];
        var start = 0;
        while (PemEncoding.TryFind(pem.AsSpan(start), out var block))
        {
            var rest = pem.AsSpan(start);
            var blockStart = start + block.Location.Start.Value;
            CheckGap(start, blockStart);
            try
            {
                if (rest[block.Label].SequenceEqual(label))
                    read(Convert.FromBase64String(rest[block.Base64Data].ToString()));
                else if (IsOtherFormat(rest[block.Label], label))
                    damaged.Add(GetLine(blockStart));
            }
            catch (CryptographicException)
            {
                damaged.Add(GetLine(blockStart));
            }

            start += block.Location.End.Value;
        }

        CheckGap(start, pem.Length);
        return damaged;

        void CheckGap(int from, int to)
        {
            if (RestOfBlock().Match(pem, from, to - from) is { Success: true } rest)
                damaged.Add(GetLine(rest.Index));
        }

        int GetLine(int index) => 1 + pem.AsSpan(0, index).Count('\n');
    }

    /// <summary>Whether a block can hold the wanted kind of content, as <c>TRUSTED CERTIFICATE</c> does.</summary>
    private static bool IsOtherFormat(ReadOnlySpan<char> found, string wanted) =>
        found is "PKCS7" or "CMS" || found.EndsWith(wanted.Split(' ')[^1], StringComparison.Ordinal);

    /// <summary>Inserts spaces, so that the lines keep their numbers.</summary>
    private static string Clean(string text) => EndMarker().Replace(text.Replace(SettingText.ByteOrderMark, ' '), "$0 ");

    [GeneratedRegex("-----END [A-Z0-9 ]+-----")]
    private static partial Regex EndMarker();

    /// <summary>Matches the remains of a block, but no comment.</summary>
    [GeneratedRegex(
        """
        ^[ ]*-----(BEG|END)                                           # a marker, even a cut one
        | ^[^\#\n]*(BEGIN|END)[ ](X509[ ]CRL|CERTIFICATE)(?![ ]?\w)   # a marker with other dashes
        | ^(MI|LS0tLS1)[A-Za-z0-9+/]{55}                              # Base64 of DER or of PEM
        | -\x00- | \u2D2D                                             # UTF-16 within UTF-8, and the reverse
        | [\x01-\x08\p{Co}]                                           # binary data
        """,
        RegexOptions.Multiline | RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex RestOfBlock();
}
