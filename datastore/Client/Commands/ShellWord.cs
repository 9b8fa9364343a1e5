// SPDX-License-Identifier: Apache-2.0

namespace Raft.Client.Commands;

/// <summary>Writes the arguments of a suggested command so that it can be pasted into a shell.</summary>
public static class ShellWord
{
    public static string Quote(string word) => word.All(each => char.IsAsciiLetterOrDigit(each) || "-_./:=,".Contains(each))
        ? word
        : $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'";
}
