// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Raft.Client.Settings;

namespace Raft.Client.Connections;

/// <summary>
/// Reads PEM files. Concatenating files from Windows leaves byte order marks between the blocks, after which .NET silently skips a block.
/// </summary>
public static class PemText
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

    private static string Clean(string text) => text.Replace(SettingText.ByteOrderMark, '\n');
}
