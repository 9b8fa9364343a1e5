// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;
using Google.Protobuf;
using Raft.Protocol.Etcd;

namespace Raft.Documentation.Tests;

/// <summary>Runs the examples of <c>docs/how-to/recipes.md</c>.</summary>
public sealed partial class RecipeTests : IAsyncLifetime
{
    private static readonly string Guide = File.ReadAllText(Repository.Find("docs/how-to/recipes.md"));
    private static readonly string Folder = Repository.Find("docs/examples/recipes");
    private static readonly string Program = Path.Combine(
        Folder, Path.GetRelativePath(Path.Combine(AppContext.BaseDirectory, "../../.."), AppContext.BaseDirectory), "Recipes");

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
        var commands = Guide.Split($"## {heading}\n")[1].Split("```sh\n")[1].Split("```")[0];

        // The script is a job, so that the trap can end the commands that keep running.
        await using var shell = ChildProcess.Start(
            "bash", ["-c", $"cd {_cluster.Folder}; set -m; bash -ec \"$0\"$'\\nwait' & trap 'kill -- -$!' TERM; wait", commands],
            new Dictionary<string, string>
            {
                ["PATH"] = $"{EtcdRelease.Folder}:{Environment.GetEnvironmentVariable("PATH")}",
                ["ETCDCTL_ENDPOINTS"] = Member.ClientUrl,
            });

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
        Assert.True(TokenOf(bob) > TokenOf(alice));

        static long TokenOf(ChildProcess holder) => long.Parse(holder.Output.Split('\n')[0].Split(' ')[^1], provider: null);
    }

    [Fact]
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
        await AwaitAsync(cache, "cache: [/config/a, 1]");

        await Member.Process!.KillAsync();
        _cluster.Restart(Member);
        await _cluster.WaitUntilReadyAsync();
        await LocalCluster.WaitUntilAsync(
            "a put succeeds", Member, async () => await Kv.PutAsync(new() { Key = Bytes("/config/b"), Value = Bytes("2") }) is not null);
        await AwaitAsync(cache, "cache: [/config/a, 1] [/config/b, 2]");
        await Kv.DeleteRangeAsync(new() { Key = Bytes("/config/a") });

        await AwaitAsync(cache, "cache: [/config/b, 2]");
    }

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    private static Task AwaitAsync(ChildProcess process, string output) =>
        Until.TrueAsync($"the example prints '{output}'", () => process.Output.Contains(output, StringComparison.Ordinal));

    [GeneratedRegex(@"recipes/(?<file>\w+\.cs)\)\):\s+```csharp\n(?<code>.*?)\n```", RegexOptions.Singleline)]
    private static partial Regex CSharpBlock();

    private ChildProcess Start(params string[] arguments) => ChildProcess.Start(Program, [Member.ClientUrl, .. arguments]);

    private async Task<string?> GetAsync(string key, long revision = 0) =>
        (await Kv.RangeAsync(new() { Key = Bytes(key), Revision = revision })).Kvs.FirstOrDefault()?.Value.ToStringUtf8();
}
