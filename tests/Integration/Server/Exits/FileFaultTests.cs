// SPDX-License-Identifier: Apache-2.0

using System.Globalization;

namespace Raft.Server.Tests.Exits;

/// <summary>
/// Harms the files of real members, and follows their advice. <c>FULL=1</c> tries each fault on each kind of file, and <c>CASES=7</c>
/// selects another seed.
/// </summary>
public sealed class FileFaultTests : IAsyncDisposable
{
    private const int SampleSize = 2;
    private const int RemediesMax = 2;
    private const int BulkWritesMax = 1000;
    private const int OtherUser = 65534;

    private static readonly int Seed =
        Environment.GetEnvironmentVariable("CASES") is { Length: > 0 } seed ? int.Parse(seed, CultureInfo.InvariantCulture) : 0;

    private RepairedCluster _cluster = new();

    private enum Fault
    {
        Remove,
        Empty,
        Truncate,
        Deny,
        GiveAway,
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public Task After_a_fault_while_stopped_a_member_serves_all_data_or_prints_a_remedy_that_works() => RunAsync(isRunning: false);

    [Fact]
    public Task After_a_fault_while_running_a_member_serves_all_data_or_prints_a_remedy_that_works() => RunAsync(isRunning: true);

    /// <summary>Only the leader can detect an older copy, so the member must remember the finding after that leader has gone.</summary>
    [Fact]
    public async Task A_member_that_was_reverted_to_an_older_copy_never_runs_again_under_its_ID()
    {
        await _cluster.StartAsync();
        var leader = await _cluster.WaitForLeaderAsync();
        var member = _cluster.Members.First(other => other != leader);
        await member.Process!.SuspendAsync();
        await RepairedCluster.RunAsync($"cp -a '{member.DataDirectory}' '{member.DataDirectory}.old'");
        await member.Process.ResumeAsync();
        await _cluster.WriteAsync(member);
        Assert.True(await _cluster.ServesAsync(member));
        leader = await _cluster.WaitForLeaderAsync();
        await member.Process.KillAsync();
        Directory.Delete(member.DataDirectory, recursive: true);
        Directory.Move(member.DataDirectory + ".old", member.DataDirectory);

        _cluster.Start(member);
        Assert.Equal(ServerCommand.DataDamaged, await member.Process.WaitForExitAsync());
        await leader.Process!.KillAsync();
        _cluster.Start(member);

        Assert.Equal(ServerCommand.DataDamaged, await member.Process.WaitForExitAsync());
        Assert.Contains("lost acknowledged entries", member.Process.Output);
        _cluster.Start(leader);
        Assert.True(await _cluster.FollowAdviceAsync(member));
        Assert.True(await _cluster.ServesAsync(member));
    }

    private static async Task StopAsync(LocalMember member, Random random) =>
        await (random.Next(2) == 0 ? member.Process!.KillAsync() : member.Process!.TerminateAsync());

    private static async Task InjectAsync(string path, Fault fault, Random random)
    {
        // A segment ends with unused space. A lock file is empty, and .NET cannot open it while it is locked.
        var content = new FileInfo(path) is { Exists: true, Length: > 0 } ? await File.ReadAllBytesAsync(path) : [];
        var used = content.AsSpan().LastIndexOfAnyExcept((byte)0) + 1;
        await RepairedCluster.RunAsync(fault switch
        {
            Fault.Remove => $"rm -r '{path}'",
            Fault.Empty when Directory.Exists(path) => $"find '{path}' -mindepth 1 -delete",
            Fault.Empty => $": > '{path}'",
            Fault.Truncate => $"dd if=/dev/null of='{path}' bs=1 seek={random.Next(used)}",
            Fault.Deny => $"chmod 0 '{path}'",
            _ => $"chown {OtherUser} '{path}'",
        });
    }

    private async Task RunAsync(bool isRunning)
    {
        var random = new Random((2 * Seed) + (isRunning ? 1 : 0));
        (FileKind Kind, Fault Fault)[] cases =
        [
            .. from kind in FileKind.All
               from fault in Enum.GetValues<Fault>()
               where (fault != Fault.Truncate || !kind.IsDirectory) && (fault != Fault.GiveAway || Environment.IsPrivilegedProcess)
               select (kind, fault),
        ];
        random.Shuffle(cases);
        await _cluster.StartAsync();

        var failures = new List<string>();
        foreach (var (kind, fault) in RandomCases.IsFullRun ? cases : cases[..SampleSize])
        {
            var name = $"seed {Seed}: {fault} the {kind.Name}";
            TestContext.Current.TestOutputHelper!.WriteLine(name);
            if (await Record.ExceptionAsync(() => RunCaseAsync(kind, fault, isRunning, new(random.Next()))) is { } error)
            {
                // A full run is long, so it goes on to find the other failures too.
                failures.Add($"{name}: {error}");
                TestContext.Current.TestOutputHelper.WriteLine($"  failed: {error.Message}");
                await StartNewClusterAsync();
            }
        }

        Assert.True(failures.Count == 0, string.Join('\n', failures));
        Assert.Equal(0, await _cluster.Members[0].Process!.TerminateAsync());
        Assert.Empty(FileKind.FindUnknown(_cluster.Members[0].DataDirectory));
    }

    private async Task RunCaseAsync(FileKind kind, Fault fault, bool isRunning, Random random)
    {
        var member = _cluster.Members[random.Next(_cluster.Members.Count)];
        await HarmAsync(member, kind, fault, isRunning, random);

        var wasReplaced = await RepairAsync(member, isRunning, random);

        Assert.False(wasReplaced && (!kind.IsNeeded || fault is Fault.Deny or Fault.GiveAway), "intact data was given up");

        // A fault that the member can live with must not reach the next case. Files may vanish while the commands run.
        await RepairedCluster.RunAsync($"chown -fR $(id -u) '{member.DataDirectory}'; chmod -fR u+rwX '{member.DataDirectory}'; true");

        // The member may find a lost table only later, because it opens a table when it first needs it.
        if (!wasReplaced && kind.IsNeeded && fault is Fault.Remove or Fault.Empty or Fault.Truncate)
        {
            await StartNewClusterAsync();
        }
    }

    private async Task StartNewClusterAsync()
    {
        await _cluster.DisposeAsync();
        _cluster = new();
        await _cluster.StartAsync();
    }

    /// <summary>Writes until the member has a file of the kind, and harms one while the member cannot rename it.</summary>
    private async Task HarmAsync(LocalMember member, FileKind kind, Fault fault, bool isRunning, Random random)
    {
        await Until.TrueAsync($"{member.Name} has a {kind.Name}", TimeSpan.FromMinutes(3), async () =>
        {
            await _cluster.WriteAsync(member);

            // An earlier segment exists only until the next compaction, a few writes later.
            for (var writes = 0; writes < BulkWritesMax && kind.Find(member.DataDirectory).Length == 0; writes++)
            {
                await _cluster.WriteBulkAsync(member);
            }

            Assert.True(await _cluster.ServesAsync(member), member.Process!.RecentOutput);
            await member.Process.SuspendAsync();
            if (!isRunning && kind.Find(member.DataDirectory).Length > 0)
            {
                await member.Process.ResumeAsync();
                await StopAsync(member, random);
            }

            var paths = kind.Find(member.DataDirectory);
            if (paths.Length > 0)
            {
                await InjectAsync(paths[random.Next(paths.Length)], fault, random);
            }

            if (member.IsRunning)
            {
                await member.Process.ResumeAsync();
            }
            else
            {
                _cluster.Start(member);
            }

            return paths.Length > 0;
        });
    }

    /// <summary>Returns whether the member had to be replaced.</summary>
    private async Task<bool> RepairAsync(LocalMember member, bool isRunning, Random random)
    {
        await _cluster.WriteAsync(member);
        if (isRunning && await _cluster.ServesAsync(member))
        {
            // Open files and caches hide most faults until the next start.
            await StopAsync(member, random);
            _cluster.Start(member);
            await _cluster.WriteAsync(member);
        }

        var wasReplaced = false;
        for (var remedies = 0; !await _cluster.ServesAsync(member); remedies++)
        {
            Assert.True(remedies < RemediesMax && !wasReplaced, $"the remedy has not helped:\n{member.Process!.RecentOutput}");
            wasReplaced = await _cluster.FollowAdviceAsync(member);
        }

        return wasReplaced;
    }
}
