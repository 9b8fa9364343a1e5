// SPDX-License-Identifier: Apache-2.0

using Microsoft.Extensions.Time.Testing;
using Raft.Storage.Ordered;

namespace Raft.Storage.Tests;

public sealed class FailedReadTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("IO error: While pread offset 4096 len 8197: /data/a b/000012.sst: Input/output error", true)]
    [InlineData("IO error: While pread offset 4096 len 8197: /data/a b/000012.sst: Stale file handle", false)]
    [InlineData("IO error: While appending to file: /data/000012.sst: Input/output error", false)]
    public void Only_a_read_of_a_table_file_that_fails_with_EIO_is_examined(string message, bool isExamined) =>
        Assert.Equal(isExamined ? new("/data/a b/000012.sst", 4096, 8197) : null, FailedRead.Parse(message));

    [Theory]
    [InlineData("a bad sector", 100, true, true)]
    [InlineData("a passing error", 3, true, false)]
    [InlineData("an outage of the whole storage", 100, false, false)]
    public async Task A_read_shows_damage_if_it_keeps_failing_alone(string cause, int failures, bool areOthersReadable, bool isDamage)
    {
        var read = await CreateAsync();

        var result = await RunAsync(read, attempt => attempt == read ? failures-- <= 0 : areOthersReadable);

        Assert.Equal((cause, isDamage), (cause, result));
    }

    [Fact]
    public async Task A_file_that_can_be_read_again_or_has_been_merged_away_shows_no_damage()
    {
        var read = await CreateAsync();
        Assert.False(await RunAsync(read, succeeds: null));

        File.Delete(read.Path);
        Assert.False(await RunAsync(read, succeeds: null));
    }

    private static async Task<bool> RunAsync(FailedRead read, Func<FailedRead, bool>? succeeds)
    {
        var time = new FakeTimeProvider();
        var examination = read.ShowsDamageAsync(time, succeeds);
        await Until.TrueAsync("the examination ends", () =>
        {
            time.Advance(TimeSpan.FromSeconds(2));
            return examination.IsCompleted;
        });
        return await examination;
    }

    private async Task<FailedRead> CreateAsync()
    {
        foreach (var name in (string[])["1.sst", "2.sst"])
            await File.WriteAllTextAsync(Path.Combine(_folder.FullName, name), "some blocks", TestContext.Current.CancellationToken);
        return new(Path.Combine(_folder.FullName, "1.sst"), Offset: 5, Bytes: 6);
    }
}
