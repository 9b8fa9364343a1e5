// SPDX-License-Identifier: Apache-2.0

using Raft.Storage.Ordered;

namespace Raft.Fuzzing.Tests.Targets;

/// <summary>The files of an intact store, because a receiver accepts no others.</summary>
internal static class SampleStore
{
    public static Dictionary<string, byte[]> Files { get; } = Create();

    private static Dictionary<string, byte[]> Create()
    {
        var folder = Directory.CreateTempSubdirectory("raft-fuzzing-");
        try
        {
            var staging = folder.CreateSubdirectory("staging");
            using var store = RocksStore.Open(folder.CreateSubdirectory("store").FullName, staging.FullName, new());
            using var snapshot = store.TakeSnapshot();
            return staging.GetFiles("*", SearchOption.AllDirectories)
                .Where(static file => !file.Name.StartsWith("OPTIONS", StringComparison.Ordinal))
                .ToDictionary(static file => file.Name, static file => File.ReadAllBytes(file.FullName));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
