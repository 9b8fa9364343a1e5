// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;

namespace Raft.World.Tests;

/// <summary>The source files of the consensus core, which the lab shows.</summary>
internal static class ConsensusSource
{
    /// <summary>Whether a file in <c>datastore/Consensus</c> declares a method, given as <c>FILE#METHOD</c>.</summary>
    public static bool Declares(string code)
    {
        var (file, method) = (code.Split('#')[0], code.Split('#')[1]);
        var path = Path.Combine(Repository.Root, "datastore", "Consensus", file);
        return File.Exists(path)
            && Regex.IsMatch(File.ReadAllText(path), $@"^    (public|private|internal) .*\b{method}\b", RegexOptions.Multiline);
    }
}
