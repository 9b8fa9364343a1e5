// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Agent.Tests.Commands;
using Raft.Agent.Tests.Following;
using Raft.Agent.Tests.Harness;
using Raft.Agent.Tests.Moving;
using Raft.Processes;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Agent.Tests.Guarantees;

/// <summary>Runs recoveries with their default settings in a random order. Each loses some writes that a client has seen.</summary>
public sealed class UniqueRevisionTests : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raft-revision-tests-");
    private readonly List<IAsyncDisposable> _started = [];
    private readonly List<string> _stores = [];
    private readonly List<string> _files = [];
    private LocalCluster _cluster = null!;
    private long _seen;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, ScenarioSize.Select(1, 10))];

    private ChannelBase Channel => _cluster.GetChannel(_cluster.Members[0]);

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task No_sequence_of_recoveries_uses_a_revision_twice(int seed)
    {
        var random = new Random(seed);
        string[] steps = ["backup", "restore", "restore", "snapshot", "file", "file", "raise", "salvage", "promotion"];
        random.Shuffle(steps);
        _started.Add(_cluster = await LocalCluster.StartAsync(1));

        foreach (var step in (string[])["backup", "snapshot", .. steps])
        {
            await (step switch
            {
                "backup" => BackUpAsync(),
                "snapshot" => SaveAsync(),
                "restore" => RestoreAsync(_stores[random.Next(_stores.Count)]),
                "file" => ReplaceAsync(_files[random.Next(_files.Count)]),
                "raise" => RaiseRun.OfAsync(_cluster, ["--above=5000", "--discard-history"]),
                "salvage" => SalvageAsync(),
                _ => PromoteAsync(),
            });

            if (step is not ("backup" or "snapshot" or "raise"))
                Assert.True(await IsCompactedAsync(_seen + 1), $"after the {step}, a watch can resume at revision {_seen + 1}");
            await WriteAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var started in _started)
            await started.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    private string CreatePath() => Path.Combine(_folder.FullName, $"{Guid.NewGuid()}");

    private async Task WriteAsync()
    {
        for (var count = 0; count < 3; count++)
        {
            var revision = await StandbyPair.PutAsync(Channel.CreateCallInvoker(), "key");
            Assert.InRange(revision, _seen + 1, 99_999_999_999_999);
            _seen = revision;
        }
    }

    private async Task<bool> IsCompactedAsync(long start)
    {
        var probe = new RangeRequest { Key = StandbyPair.Bytes("key"), Revision = start };
        var error = await Record.ExceptionAsync(() => new KV.KVClient(Channel).RangeAsync(probe).ResponseAsync);
        return error is RpcException { Status.Detail: "etcdserver: mvcc: required revision has been compacted" };
    }

    private async Task BackUpAsync()
    {
        _stores.Add(Directory.CreateDirectory(CreatePath()).FullName);
        await CommandRun.OfAsync(
            [], ["backup", $"--store={_stores[^1]}", $"--endpoints={_cluster.Endpoints}", $"--scratch-dir={_folder.FullName}"]);
    }

    private async Task SaveAsync()
    {
        _files.Add(CreatePath());
        using var call = new Maintenance.MaintenanceClient(Channel).Snapshot(new());
        await foreach (var part in call.ResponseStream.ReadAllAsync())
            await File.AppendAllBytesAsync(_files[^1], part.Blob.Memory);
    }

    private Task RestoreAsync(string store) => ReplaceAsync(file => CommandRun.OfAsync([], ["restore", file, $"--store={store}"]));

    /// <summary>The file stays for later restores, which then lose the writes after the salvage.</summary>
    private Task SalvageAsync() => ReplaceAsync(async file =>
    {
        await _cluster.Members[0].Process!.KillAsync();
        await using var salvage =
            ChildProcess.Start(ServerProgram.Raft.Path, ["snapshot", "salvage", _cluster.Members[0].DataDirectory, file]);
        Assert.True(await salvage.WaitForExitAsync() == 0, salvage.Output);
    });

    private async Task ReplaceAsync(Func<string, Task> createAsync)
    {
        _files.Add(CreatePath());
        await createAsync(_files[^1]);
        await ReplaceAsync(_files[^1]);
    }

    private async Task ReplaceAsync(string file)
    {
        await _cluster.Members[0].Process!.KillAsync();
        _started.Add(_cluster = await CommandTests.RestoreClusterAsync(file, size: 1));
    }

    private async Task PromoteAsync()
    {
        var standby = new LocalStandby(ServerProgram.Raft, size: 1, AgentProcess.ProgramPath);
        _started.Add(standby);
        await standby.StartMembersAsync();
        await standby.StartAgentAsync(_cluster.Endpoints);
        await standby.Cluster.WaitUntilReadyAsync();
        await standby.Agent.KillAsync();
        await WriteAsync();
        await _cluster.Members[0].Process!.KillAsync();
        _cluster = standby.Cluster;
        await Until.TrueAsync("the source is silent", async () =>
            await new Standby.StandbyClient(Channel).StatusAsync(new()) is var status && !status.State.HasSourceAt(status.NowUnixMs));
        await CommandRun.OfAsync([], ["promote", "--force", "--yes", $"--endpoints={_cluster.Endpoints}"]);
    }
}
