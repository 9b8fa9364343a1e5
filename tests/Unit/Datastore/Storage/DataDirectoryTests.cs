// SPDX-License-Identifier: Apache-2.0

using System.Runtime.Versioning;
using Raft.Consensus;
using Raft.Node.Ports;
using Raft.Storage.Log;

namespace Raft.Storage.Tests;

[Collection("Locked files")] // a child process holds the file locks of its parent between fork and exec
public sealed class DataDirectoryTests : IDisposable
{
    private static readonly LogOptions Log = new() { SegmentBytes = 64 * 1024 };

    private static readonly MemberIdentity Identity = new()
    {
        ClusterId = 0xC0FFEE,
        MemberId = 0xBEEF,
        Name = "raft-0",
        FormedCluster = false,
        InitialMembers = [new(0xBEEF, "raft-0", ["https://raft-0:2380"], true), new(1, "raft-1", ["https://raft-1:2380"], false)],
    };

    private readonly TemporaryFolder _folder = new();

    private string Data => Path.Combine(_folder.Path, "data");

    [Fact]
    public void A_directory_keeps_its_identity_after_it_is_initialized_and_reopened()
    {
        ulong id;
        using (var uninitialized = DataDirectory.Open(Data))
        {
            Assert.Null(uninitialized.Identity);
            uninitialized.Initialize(Identity, Log);
            id = uninitialized.Identity!.DirectoryId;
        }

        using var directory = DataDirectory.Open(Data);
        Assert.NotEqual(0UL, id);
        Assert.Equivalent(Identity with { DirectoryId = id }, directory.Identity, strict: true);
        var (log, recovered) = directory.OpenLog(Log);
        log.Dispose();
        Assert.Empty(recovered.Entries);
        directory.OpenStore(new()).Dispose();
    }

    [Fact]
    [UnsupportedOSPlatform("windows")]
    public void Only_the_owner_can_access_a_new_directory_and_its_files()
    {
        using (var directory = Initialized())
        {
            Assert.Null(directory.ExposedMode);
            directory.OpenLog(Log).Log.Dispose();
            directory.OpenStore(new()).Dispose();
        }

        const UnixFileMode Others = (UnixFileMode)0b000_111_111;
        string[] entries = [Data, .. Directory.EnumerateFileSystemEntries(Data, "*", SearchOption.AllDirectories)];
        Assert.True(entries.Length > 10);
        Assert.All(entries, static entry => Assert.Equal(UnixFileMode.None, File.GetUnixFileMode(entry) & Others));

        File.SetUnixFileMode(Data, File.GetUnixFileMode(Data) | UnixFileMode.OtherRead);
        using var exposed = DataDirectory.Open(Data);
        Assert.Equal("704", exposed.ExposedMode);
    }

    [Fact]
    public void Persists_peer_directory_IDs_and_detects_a_corrupt_peers_file()
    {
        using (var directory = Initialized())
        {
            Assert.Empty(directory.ReadPeerDirectories());
            directory.WritePeerDirectories(new Dictionary<ulong, ulong> { [1] = ulong.MaxValue, [2] = 5 });
        }

        using (var directory = DataDirectory.Open(Data))
        {
            Assert.Equal(new Dictionary<ulong, ulong> { [1] = ulong.MaxValue, [2] = 5 }, directory.ReadPeerDirectories());
        }

        var path = Path.Combine(Data, "peers");
        File.WriteAllText(path, File.ReadAllText(path).Replace('5', '6'));
        using var damaged = DataDirectory.Open(Data);
        Assert.Equal(DataDirectoryProblem.Corrupt, Assert.Throws<DataDirectoryException>(damaged.ReadPeerDirectories).Problem);
    }

    [Fact]
    public void Rejects_a_second_initialization()
    {
        using var directory = Initialized();
        Assert.Throws<InvalidOperationException>(() => directory.Initialize(Identity with { MemberId = 5 }, Log));
        Assert.Equal(Identity.MemberId, directory.Identity!.MemberId);
    }

    [Fact]
    public void Rejects_a_directory_that_is_already_in_use()
    {
        using var first = DataDirectory.Open(Data);
        Assert.Equal(DataDirectoryProblem.InUse, OpenError().Problem);
    }

    [Theory]
    [InlineData("initializing")]
    [InlineData("initializing", "log", "store")]
    [InlineData("identity.tmp", "initializing", "log", "store", "staging")]
    [InlineData("lost+found")]
    public void An_interrupted_initialization_can_be_retried(params string[] names)
    {
        foreach (var name in names)
        {
            Directory.CreateDirectory(Path.Combine(Data, name));
        }

        foreach (var file in new[] { "initializing", "identity.tmp" }.Where(names.Contains))
        {
            Directory.Delete(Path.Combine(Data, file));
            File.WriteAllText(Path.Combine(Data, file), "");
        }

        using var directory = DataDirectory.Open(Data);
        Assert.Null(directory.Identity);
        directory.Initialize(Identity, Log);
        directory.OpenLog(Log).Log.Dispose();
    }

    [Theory]
    [InlineData("log", "0000000000000001.wal")]
    [InlineData("store", "CURRENT")]
    [InlineData("store/generation-0000000000000001", "MANIFEST-000005")]
    [InlineData("store", "table.sst")]
    [InlineData("member", "db")]
    public void Rejects_a_directory_with_the_remains_of_a_member(string folder, string name)
    {
        var file = Path.Combine(Directory.CreateDirectory(Path.Combine(Data, folder)).FullName, name);
        File.WriteAllText(file, "data");
        Assert.Equal(DataDirectoryProblem.UnknownContent, OpenError().Problem);
        Assert.True(File.Exists(file));
    }

    [Fact]
    public void Initializes_a_directory_that_was_emptied_while_its_member_was_ending()
    {
        Directory.CreateDirectory(Path.Combine(Data, "log"));
        var generation = Directory.CreateDirectory(Path.Combine(Data, "store", "generation-0000000000000001"));
        File.WriteAllText(Path.Combine(generation.FullName, "000012.sst"), "the last flush");
        File.WriteAllText(Path.Combine(Data, "store", "DAMAGED"), "'identity' has been removed");

        using var directory = DataDirectory.Open(Data);
        directory.Initialize(Identity, Log);

        using var store = directory.OpenStore(new());
        Assert.False(store.Damage.IsFound);
    }

    [Fact]
    public void Detects_bit_flips_in_the_identity_file()
    {
        Initialized().Dispose();
        var path = Path.Combine(Data, "identity");
        var content = File.ReadAllBytes(path);
        for (var bit = 0; bit < (content.Length - 1) * 8; bit += 3)
        {
            var damaged = content.ToArray();
            damaged[bit / 8] ^= (byte)(1 << (bit % 8));
            File.WriteAllBytes(path, damaged);
            Assert.Equal(DataDirectoryProblem.Corrupt, OpenError().Problem);
            Assert.Equal(damaged, File.ReadAllBytes(path));
        }
    }

    [Fact]
    public void Rejects_an_identity_file_from_a_newer_version()
    {
        Initialized().Dispose();
        var path = Path.Combine(Data, "identity");
        var json = File.ReadAllLines(path)[0].Replace("\"version\":2", "\"version\":99", StringComparison.Ordinal);
        var checksum = Protocol.Crc32C.Compute(System.Text.Encoding.UTF8.GetBytes(json));
        File.WriteAllText(path, $"{json}\ncrc32c {checksum:x8}\n");
        Assert.Throws<Protocol.NewerDataException>(() => DataDirectory.Open(Data));
    }

    [Theory]
    [InlineData("log")]
    [InlineData("store")]
    public void Rejects_an_initialized_directory_without_its_log_or_store(string name)
    {
        Initialized().Dispose();
        Directory.Delete(Path.Combine(Data, name), recursive: true);
        Assert.Equal(DataDirectoryProblem.Corrupt, OpenError().Problem);
    }

    [Fact]
    public void Rejects_the_log_of_another_member()
    {
        Initialized().Dispose();
        var other = Path.Combine(_folder.Path, "other");
        using (var directory = DataDirectory.Open(other))
        {
            directory.Initialize(Identity with { MemberId = 5 }, Log);
        }

        Directory.Delete(Path.Combine(Data, "log"), recursive: true);
        Directory.Move(Path.Combine(other, "log"), Path.Combine(Data, "log"));
        using var opened = DataDirectory.Open(Data);
        Assert.Throws<ForeignLogException>(() => opened.OpenLog(Log));
    }

    [Fact]
    public void Reports_a_path_that_is_not_a_directory()
    {
        File.WriteAllText(Data, "");
        var error = OpenError();
        Assert.Equal(DataDirectoryProblem.Inaccessible, error.Problem);
        Assert.Contains(Data, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_log_survives_restarts_on_a_real_disk()
    {
        using var directory = Initialized();
        for (ulong run = 0; run < 3; run++)
        {
            var (log, recovered) = directory.OpenLog(Log);
            Assert.Equal((int)run * 100, recovered.Entries.Count);
            for (var i = (run * 100) + 1; i <= (run + 1) * 100; i++)
            {
                var entry = new LogEntry(new(new(1), new(i)), EntryKind.Command, new byte[2000]);
                log.Append(new LogWrite(i, null, [entry], null), (_, error) => Assert.Null(error));
            }

            log.Dispose();
        }
    }

    public void Dispose() => _folder.Dispose();

    private DataDirectory Initialized()
    {
        var directory = DataDirectory.Open(Data);
        directory.Initialize(Identity, Log);
        return directory;
    }

    private DataDirectoryException OpenError() => Assert.Throws<DataDirectoryException>(() => DataDirectory.Open(Data));
}
