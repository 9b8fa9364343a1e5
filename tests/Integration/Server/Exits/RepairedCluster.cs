// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;

namespace Raft.Server.Tests.Exits;

/// <summary>Three members with known keys, and an administrator who follows the last message of a member.</summary>
internal sealed partial class RepairedCluster : IAsyncDisposable
{
    private const int KeysPerRound = 12;

    /// <summary>With these, file modes do not apply to root.</summary>
    private const string Overrides = "-dac_override,-dac_read_search";

    private static readonly string[] Options =
    [
        "--memory-limit=256Mi", "--snapshot-count=10", "--auto-compaction-retention=1h", "--heartbeat-interval=50",
        "--election-timeout=500",
    ];

    private readonly LocalCluster _cluster = new(ServerProgram.Raft, 3);
    private int _keys;

    public IReadOnlyList<LocalMember> Members => _cluster.Members;

    private static DateTime Deadline => DateTime.UtcNow.AddSeconds(3);

    public async Task StartAsync()
    {
        _cluster.Members.ForEach(member => Start(member, "new"));
        await _cluster.WaitUntilReadyAsync();
        await _cluster.WaitForLatestVersionAsync();
    }

    public void Start(LocalMember member, string state = "existing")
    {
        var members = string.Join(',', Members.Select(other => $"{other.Name}={other.PeerUrl}"));
        string[] command =
        [
            .. Environment.IsPrivilegedProcess ? new[] { "setpriv", $"--bounding-set={Overrides}", $"--inh-caps={Overrides}" } : [],
            ServerProgram.Raft.Path,
            .. ServerProgram.GetClusterFlags(member.Name, member.DataDirectory, member.ClientUrl, member.PeerUrl, members, state),
            $"--listen-metrics-urls={member.MetricsUrl}", .. Options,
        ];
        _cluster.Program = ServerProgram.Raft with { Path = command[0], CreateArguments = _ => command[1..] };
        _cluster.Start(member);
    }

    public Task<LocalMember> WaitForLeaderAsync() => _cluster.WaitForLeaderAsync();

    /// <summary>Adds keys through another member, enough for each member to flush its store.</summary>
    public async Task WriteAsync(LocalMember without)
    {
        for (var end = _keys + KeysPerRound; _keys < end; _keys++)
        {
            await PutAsync(without, KeyOf(_keys), KeyOf(_keys));
        }
    }

    /// <summary>Fills the log by a small step. Only small writes make a member prepare the next segment.</summary>
    public Task WriteBulkAsync(LocalMember without) =>
        PutAsync(without, ByteString.CopyFromUtf8("bulk"), ByteString.CopyFrom(new byte[8 << 10]));

    /// <summary>Waits until the member serves all keys, or has exited. Until then, it may serve only earlier states.</summary>
    public async Task<bool> ServesAsync(LocalMember member)
    {
        var serves = false;
        await RetryAsync($"{member.Name} serves or exits", member, async () =>
        {
            if (member.IsRunning)
            {
                await ReadAsync(member, isSerializable: true);
                Assert.Equal(_keys, await ReadAsync(member, isSerializable: false));
                serves = true;
            }
        });
        return serves;
    }

    /// <summary>Carries out the remedy that a member has printed before its exit, and starts it. Returns whether it was replaced.</summary>
    public async Task<bool> FollowAdviceAsync(LocalMember member)
    {
        var code = await member.Process!.WaitForExitAsync();
        var output = member.Process.Output;
        var advice = Assert.Single(
            output.Split('\n'), line => line.Contains("Cannot start: ") || line.Contains("Stopping the member after"));
        TestContext.Current.TestOutputHelper!.WriteLine($"  exit code {code}: {advice}");
        Assert.DoesNotMatch(@"   at \S+\(", output);
        Assert.Contains(member.DataDirectory, advice);
        if (code == ServerCommand.DataDamaged)
        {
            await ReplaceAsync(member, advice);
        }
        else if (AccessCommand().Match(advice) is { Success: true } command)
        {
            Assert.Equal(ServerCommand.Failed, code);
            Assert.DoesNotContain("empty data directory", advice);
            await RunAsync(command.Groups[1].Value);
        }
        else
        {
            Assert.Contains("start the member again", advice);
        }

        Start(member);
        return code == ServerCommand.DataDamaged;
    }

    public static async Task RunAsync(string command)
    {
        await using var shell = ChildProcess.Start("/bin/sh", ["-c", command]);
        Assert.True(await shell.WaitForExitAsync() == 0, $"{command}: {shell.Output}");
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    private static ByteString KeyOf(int number) => ByteString.CopyFromUtf8($"key/{number:d6}");

    private static async Task RetryAsync(string condition, LocalMember member, Func<Task> attempt)
    {
        RpcException? last = null;
        try
        {
            await Until.TrueAsync(condition, async () =>
            {
                try
                {
                    await attempt();
                    return true;
                }
                catch (RpcException error)
                {
                    last = error;
                    return false;
                }
            });
        }
        catch (TimeoutException error)
        {
            Assert.Fail($"{error.Message}\n{last?.Status.Detail}\n{member.Process!.RecentOutput}");
        }
    }

    [GeneratedRegex("`(ch(?:mod|own) -R [^`]+)`")]
    private static partial Regex AccessCommand();

    [GeneratedRegex(@"have a quorum if .* Only then, .* `etcdctl member remove (\w+)`.* `etcdctl member add \w+ --peer-urls=([^`]+)`")]
    private static partial Regex Replacement();

    private async Task ReplaceAsync(LocalMember member, string advice)
    {
        var steps = Replacement().Match(advice);
        Assert.True(steps.Success, advice);
        Assert.Contains($"snapshot salvage {member.DataDirectory} FILE", advice);
        var other = OtherThan(member);
        Assert.True(await ServesAsync(other));

        var cluster = new Cluster.ClusterClient(_cluster.GetChannel(other));
        async Task<Member?> FindAsync() => (await cluster.MemberListAsync(new() { Linearizable = true }, deadline: Deadline))
            .Members.SingleOrDefault(listed => listed.PeerURLs.Contains(steps.Groups[2].Value));
        var id = (await FindAsync())!.ID;
        Assert.Contains(steps.Groups[1].Value, new[] { id.ToString("x", CultureInfo.InvariantCulture), "ID" });
        await RetryAsync("the member is replaced", other, async () =>
        {
            if ((await FindAsync())?.ID == id)
            {
                await cluster.MemberRemoveAsync(new() { ID = id }, deadline: Deadline);
            }

            if (await FindAsync() is null)
            {
                await cluster.MemberAddAsync(new() { PeerURLs = { steps.Groups[2].Value } }, deadline: Deadline);
            }
        });
        Directory.Delete(member.DataDirectory, recursive: true);
    }

    private LocalMember OtherThan(LocalMember member) => Members.First(other => other != member);

    private Task PutAsync(LocalMember without, ByteString key, ByteString value) => RetryAsync(
        "the other members accept a write", OtherThan(without),
        () => new KV.KVClient(_cluster.GetChannel(OtherThan(without))).PutAsync(new() { Key = key, Value = value }, deadline: Deadline)
            .ResponseAsync);

    /// <summary>Checks that the member's keys have no holes and the right values, and returns their number.</summary>
    private async Task<int> ReadAsync(LocalMember member, bool isSerializable)
    {
        // A channel that has failed to connect would pause before its next attempt.
        using var channel = Grpc.Net.Client.GrpcChannel.ForAddress(member.ClientUrl);
        var request = new RangeRequest { Key = KeyOf(0), RangeEnd = ByteString.CopyFromUtf8("key0"), Serializable = isSerializable };
        var pairs = (await new KV.KVClient(channel).RangeAsync(request, deadline: Deadline)).Kvs;
        Assert.Equal(Enumerable.Range(0, pairs.Count).Select(n => (KeyOf(n), KeyOf(n))), pairs.Select(pair => (pair.Key, pair.Value)));
        return pairs.Count;
    }
}
