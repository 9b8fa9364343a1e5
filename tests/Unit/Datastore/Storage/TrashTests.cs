// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using Microsoft.Extensions.Time.Testing;
using Raft.Storage.Disk;
using Raft.Storage.Ordered;

namespace Raft.Storage.Tests;

public sealed class TrashTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly FakeTimeProvider _time = new();
    private readonly byte[] _content = RandomNumberGenerator.GetBytes(10 << 20);
    private readonly Trash _trash;
    private readonly string _path;

    public TrashTests()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Other systems delete files whole.");
        (_trash, _path) = (new(_time), Path.Combine(_folder.Sub("store"), "1.sst"));
        _trash.Spread(spreads: true);
        File.WriteAllBytes(_path, _content);
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_deleted_file_is_emptied_before_it_loses_its_last_name()
    {
        using var file = File.OpenHandle(_path, share: FileShare.ReadWrite | FileShare.Delete);
        _trash.Add(_path);
        File.Delete(_path);

        await WaitUntilEmptyAsync();

        Assert.Equal(0, RandomAccess.GetLength(file));
    }

    /// <summary>The merge has failed, or a cursor still reads the file.</summary>
    [Fact]
    public async Task A_file_that_is_not_deleted_keeps_its_content()
    {
        _trash.Add(_path);
        _time.Advance(TimeSpan.FromMinutes(1));

        await WaitUntilEmptyAsync();

        Assert.True(_content.SequenceEqual(File.ReadAllBytes(_path)));
    }

    [Fact]
    public async Task A_deleted_file_keeps_its_content_for_a_snapshot()
    {
        var linked = Path.Combine(_folder.Sub("snapshot"), "1.sst");
        Assert.True(NativeFile.TryLink(_path, linked));
        _trash.Add(_path);
        File.Delete(_path);
        _time.Advance(TimeSpan.FromMinutes(1));

        await WaitUntilEmptyAsync();

        Assert.True(_content.SequenceEqual(File.ReadAllBytes(linked)));
    }

    [Fact]
    public async Task No_file_waits_once_space_is_short()
    {
        _trash.Add(_path);
        Assert.True(File.Exists($"{_path}.trash"));

        _trash.Spread(spreads: false);
        await WaitUntilEmptyAsync();
        _trash.Add(_path);

        Assert.False(File.Exists($"{_path}.trash"));
    }

    private Task WaitUntilEmptyAsync() => Until.TrueAsync("the trash is empty", () => !File.Exists($"{_path}.trash"));
}
