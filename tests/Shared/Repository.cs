// SPDX-License-Identifier: Apache-2.0

namespace Raft.Tests;

/// <summary>Locates files in the repository that contains the test binary.</summary>
internal static class Repository
{
    public static string Root { get; } = FindRoot();

    public static string Find(string relativePath) => Path.Combine(Root, relativePath);

    private static string FindRoot()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(folder.FullName, "Raft.sln")))
            folder = folder.Parent ?? throw new DirectoryNotFoundException($"no folder above {AppContext.BaseDirectory} contains Raft.sln");
        return folder.FullName;
    }
}
