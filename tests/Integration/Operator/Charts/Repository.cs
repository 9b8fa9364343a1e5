// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Host.Tests;

/// <summary>Locates repository files by searching upwards from the test binary's directory.</summary>
internal static class Repository
{
    private static readonly string Root = FindRoot();

    public static string Find(string path) => Path.Combine(Root, path);

    private static string FindRoot()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(folder.FullName, "Raft.sln")))
            folder = folder.Parent
                ?? throw new DirectoryNotFoundException($"no parent folder of {AppContext.BaseDirectory} contains Raft.sln");
        return folder.FullName;
    }
}
