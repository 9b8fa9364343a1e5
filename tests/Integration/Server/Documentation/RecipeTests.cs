// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;
using Raft.Protocol.Etcd;
using static Raft.Documentation.Tests.RecipeRuns;

namespace Raft.Documentation.Tests;

/// <summary>Runs the examples of <c>docs/how-to/recipes.md</c>.</summary>
public sealed partial class RecipeTests : IAsyncLifetime
{
    private LocalCluster _cluster = null!;

    private LocalMember Member => _cluster.Members[0];

    private KV.KVClient Kv => new(_cluster.GetChannel(Member));

    public async ValueTask InitializeAsync() => _cluster = await LocalCluster.StartAsync(size: 1);

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public void The_guide_shows_the_code_that_runs()
    {
        var shown = CSharpBlock().Matches(Guide);

        Assert.Equal(5, shown.Count);
        Assert.All(shown, block => Assert.Contains(
            Unindent(block.Groups["code"].Value), Unindent(File.ReadAllText($"{Folder}/{block.Groups["file"]}")),
            StringComparison.Ordinal));

        static string Unindent(string code) => string.Join('\n', code.Split('\n', StringSplitOptions.TrimEntries));
    }

    [Theory]
    [Trait("Needs", "programs")]
    [InlineData("Compare and swap", "SUCCESS")]
    [InlineData("A lock with a fencing token", "SUCCESS")]
    [InlineData("A leader election", "node-a")]
    [InlineData("Service discovery with a lease", "10.0.0.5:8080")]
    [InlineData("A cache that lists and watches", "PUT\n/config/color\nblue")]
    public async Task The_commands_of_a_recipe_work(string heading, string output)
    {
        await using var shell = StartShell(_cluster, FindCommands(heading));

        await AwaitAsync(shell, output);
        if (!shell.HasExited)
            await shell.TerminateAsync();
    }

    [Fact]
    public async Task Concurrent_counters_lose_no_increment()
    {
        await Task.WhenAll(Enumerable.Range(0, 4).Select(async _ =>
        {
            await using var counter = Start("counter");
            Assert.Equal(0, await counter.WaitForExitAsync());
        }));

        Assert.Equal("4", await GetAsync("/counter"));
    }

    [Fact]
    public async Task A_paused_holder_of_the_lock_writes_nothing_after_its_successor()
    {
        await using var alice = Start("lock", "alice");
        await AwaitAsync(alice, "written");
        await alice.SuspendAsync();
        await using var bob = Start("lock", "bob");
        await AwaitAsync(bob, "written");

        await alice.ResumeAsync();

        Assert.Equal(0, await alice.WaitForExitAsync());
        Assert.EndsWith("lost the lock", alice.Output.Trim(), StringComparison.Ordinal);
        List<string?> authors = [];
        for (var revision = (await Kv.RangeAsync(new() { Key = Bytes("x") })).Header.Revision; revision > 0; revision--)
            authors.Insert(0, await GetAsync("/reports/latest", revision));
        Assert.Equal(["bob"], authors.SkipWhile(author => author != "bob").Distinct());
        Assert.True(FindToken(bob.Output) > FindToken(alice.Output));
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task Tokens_rise_from_the_program_to_the_script_and_back()
    {
        await using var alice = Start("lock", "alice");
        await AwaitAsync(alice, "written");
        await using var script = StartShell(_cluster, FindCommands("A lock with a fencing token"));
        await AwaitQueueAsync(Kv, "/locks/report", 2);
        await using var bob = Start("lock", "bob");
        var queue = await AwaitQueueAsync(Kv, "/locks/report", 3);

        // This write lets the script acquire the lock at a later revision than that of the last key in the queue.
        var released = (await Kv.DeleteRangeAsync(new() { Key = queue[0] })).Header.Revision;
        await AwaitAsync(bob, "written");

        var scripts = FindToken((await GetAsync("/reports/latest", released + 1))!);
        Assert.InRange(scripts, FindToken(alice.Output) + 1, FindToken(bob.Output) - 1);
        await AwaitAsync(alice, "lost the lock");
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task A_script_that_starts_without_its_key_writes_nothing()
    {
        var command = FindCommands("A lock with a fencing token").Split(" -- ")[1];

        await using var script = StartShell(_cluster, $"ETCD_LOCK_KEY=/locks/report/expired {command}");

        await script.WaitForExitAsync();
        Assert.StartsWith("lost the lock", script.Output, StringComparison.Ordinal);
        Assert.Null(await GetAsync("/reports/latest"));
    }

    [Fact]
    public async Task A_counter_whose_response_is_lost_counts_once_although_another_client_has_counted_since()
    {
        TcpRelay? relay = null;
        await using var started = relay = new(Member.ClientPort, SilenceAfterFirstSwapAsync);
        await using var first = StartProgram(relay.Url, "counter");
        await Until.TrueAsync("the first swap has taken effect", async () => await GetAsync("/counter") == "1");
        await using var second = Start("counter");
        Assert.Equal(0, await second.WaitForExitAsync());

        relay.SilencedOpening = null;
        relay.Connections.First().Break();

        Assert.Equal(0, await first.WaitForExitAsync());
        Assert.Contains("repeating", first.Output, StringComparison.Ordinal);
        Assert.Equal(("2", 0), (await GetAsync("/counter"), await new BulkClient(_cluster.GetChannel(Member)).CountAsync("/receipts/")));

        async Task SilenceAfterFirstSwapAsync(Stream from, Action<byte[]> forward, CancellationToken ended)
        {
            var buffer = new byte[64 << 10];
            while (await from.ReadAsync(buffer, ended) is > 0 and var count)
            {
                if (relay!.Connections.Count() == 1 && buffer.AsSpan(0, count).IndexOf("/receipts/"u8) >= 0)
                    relay.SilencedOpening = "";
                forward(buffer[..count]);
            }
        }
    }

    [Fact]
    public async Task A_leader_whose_key_is_deleted_stops_although_its_lease_lives()
    {
        await using var leader = Start("election", "a");
        await AwaitAsync(leader, "a leads");

        await Kv.DeleteRangeAsync(new() { Key = (await AwaitQueueAsync(Kv, "/elections/scheduler", 1))[0] });

        await AwaitAsync(leader, "lost the leadership");
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task The_next_candidate_replaces_a_paused_leader_which_notices_that()
    {
        await using var first = Start("election", "a");
        await AwaitAsync(first, "a leads");
        await using var second = Start("election", "b");

        await first.SuspendAsync();
        await AwaitAsync(second, "b leads");
        await first.ResumeAsync();

        await AwaitAsync(first, "lost the leadership");
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task An_instance_disappears_while_it_is_paused_and_registers_again()
    {
        await using var instance = Start("discovery", "a");
        await AwaitAsync(instance, "instances: a:8080");

        await instance.SuspendAsync();
        await Until.TrueAsync("the address is gone", async () => await GetAsync("/services/shop/a") is null);
        await instance.ResumeAsync();

        await Until.TrueAsync("the address is back", async () => await GetAsync("/services/shop/a") == "a:8080");
    }

    [Fact]
    public async Task The_cache_follows_puts_and_deletes_across_a_restart()
    {
        await Kv.PutAsync(new() { Key = Bytes("/config/a"), Value = Bytes("1") });
        await using var cache = Start("cache");
        await AwaitAsync(cache, "cache: 1 keys: [/config/a, 1]");

        await Member.Process!.KillAsync();
        _cluster.Restart(Member);
        await _cluster.WaitUntilReadyAsync();
        await LocalCluster.WaitUntilAsync(
            "a put succeeds", Member, async () => await Kv.PutAsync(new() { Key = Bytes("/config/b"), Value = Bytes("2") }) is not null);
        await AwaitAsync(cache, "cache: 2 keys: [/config/a, 1] [/config/b, 2]");
        await Kv.DeleteRangeAsync(new() { Key = Bytes("/config/a") });

        await AwaitAsync(cache, "cache: 1 keys: [/config/b, 2]");
    }

    [Theory]
    [InlineData(550, 10_000)]
    [InlineData(6, 1_000_000)]
    public async Task The_cache_loads_more_than_a_default_gRPC_message_holds(int keys, int valueBytes)
    {
        var client = new BulkClient(_cluster.GetChannel(Member));
        await client.FillAsync("/config/", keys, valueBytes);
        await using var cache = Start("cache");

        await AwaitAsync(cache, $"cache: {keys} keys");
        await client.DeleteAsync("/config/");

        await AwaitAsync(cache, "cache: 0 keys");
    }

    [Fact]
    public async Task The_cache_outlasts_connections_that_break_while_it_opens_its_watch()
    {
        var breaksLeft = 0;
        await using var relay = new TcpRelay(Member.ClientPort, ForwardOrBreakAsync);
        await using var cache = StartProgram(relay.Url, "cache");
        await AwaitAsync(cache, "cache: 0 keys");

        Volatile.Write(ref breaksLeft, 15);
        relay.Connections.First().Break();
        await Kv.PutAsync(new() { Key = Bytes("/config/a"), Value = Bytes("1") });

        await AwaitAsync(cache, "[/config/a, 1]");

        async Task ForwardOrBreakAsync(Stream from, Action<byte[]> forward, CancellationToken ended)
        {
            var breaks = Interlocked.Decrement(ref breaksLeft) >= 0;
            var buffer = new byte[64 << 10];
            while (await from.ReadAsync(buffer, ended) is > 0 and var count && !breaks)
                forward(buffer[..count]);
        }
    }

    [Fact]
    public async Task The_cache_lists_again_if_a_compaction_has_removed_a_change()
    {
        await Kv.PutAsync(new() { Key = Bytes("/config/a"), Value = Bytes("1") });
        await using var cache = Start("cache");
        await AwaitAsync(cache, "[/config/a, 1]");
        await cache.SuspendAsync();
        await Member.Process!.KillAsync();
        _cluster.Restart(Member);
        await _cluster.WaitUntilReadyAsync();
        await LocalCluster.WaitUntilAsync(
            "a delete succeeds", Member, async () => await Kv.DeleteRangeAsync(new() { Key = Bytes("/config/a") }) is not null);
        var put = await Kv.PutAsync(new() { Key = Bytes("/config/b"), Value = Bytes("2") });
        await Kv.CompactAsync(new() { Revision = put.Header.Revision });

        await cache.ResumeAsync();

        await AwaitAsync(cache, "cache: 1 keys: [/config/b, 2]");
    }

    [GeneratedRegex(@"recipes/(?<file>\w+\.cs)\)\):\s+```csharp\n(?<code>.*?)\n```", RegexOptions.Singleline)]
    private static partial Regex CSharpBlock();

    private ChildProcess Start(params string[] arguments) => StartProgram(Member.ClientUrl, arguments);

    private Task<string?> GetAsync(string key, long revision = 0) => RecipeRuns.GetAsync(Kv, key, revision);
}
