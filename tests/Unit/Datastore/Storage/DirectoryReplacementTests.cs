// SPDX-License-Identifier: Apache-2.0

using Raft.Storage.Log;

namespace Raft.Storage.Tests;

public sealed class DirectoryReplacementTests : IDisposable
{
    private static readonly LogOptions Options = new() { ZeroAhead = false };

    private static readonly (string From, string To)[] Renames =
    [
        ("log", "restoring/log.replaced"), ("restoring/log", "log"), ("store", "restoring/store.replaced"), ("restoring/store", "store"),
    ];

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 0)]
    [InlineData(true, 1)]
    [InlineData(true, 2)]
    [InlineData(true, 3)]
    [InlineData(true, 4)]
    public void A_crash_leaves_either_all_old_or_all_new_contents(bool isCommitted, int renames)
    {
        using (var crashed = DataDirectory.Open(_folder.Path))
        {
            crashed.Initialize(CreateIdentity(1), Options);
            crashed.WritePeerDirectories(new Dictionary<ulong, ulong> { [7] = 7 });
            using var store = crashed.OpenStore(new());
            var replacement = crashed.BeginReplacement(CreateIdentity(2), Options);
            store.CopyTo(Directory.CreateDirectory(GetPath("restoring/store")).FullName);
            if (isCommitted)
                replacement.Commit();
        }

        foreach (var (from, to) in Renames[..renames])
            Directory.Move(GetPath(from), GetPath(to));

        using var directory = DataDirectory.Open(_folder.Path);

        var expected = isCommitted ? 2UL : 1UL;
        Assert.Equal(expected, directory.Identity!.ClusterId);
        directory.OpenLog(Options).Log.Dispose(); // throws if the log belongs to another member
        directory.OpenStore(new()).Dispose();
        Assert.Equal([GetPath($"store/generation-{expected:x16}")], Directory.GetDirectories(GetPath("store")));
        Assert.Equal(isCommitted, directory.ReadPeerDirectories().Count == 0);
        Assert.False(Directory.Exists(GetPath("restoring")));
    }

    private static MemberIdentity CreateIdentity(ulong id) =>
        new() { ClusterId = id, MemberId = id, Name = "a", FormedCluster = true, InitialMembers = [] };

    private string GetPath(string name) => Path.Combine(_folder.Path, name);
}
