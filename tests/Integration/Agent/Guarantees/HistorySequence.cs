// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Tests.Harness;
using Raft.AgentApi;
using Raft.Processes;
using Raft.Protocol.V1;

namespace Raft.Agent.Tests.Guarantees;

/// <summary>Two sites that share a store and a name. Each write has a new value, which shows the history that it belongs to.</summary>
internal sealed class HistorySequence(ServerProgram server, string agent, bool knowsSites) : IAsyncDisposable
{
    private readonly DirectoryInfo _store = Directory.CreateTempSubdirectory("raft-history-tests-");
    private readonly List<PlainMachine> _machines = [];

    /// <summary>The last value that each folder has received.</summary>
    private readonly Dictionary<ClusterLocation, string> _stored = [];

    private PlainMachine _production = null!;
    private ClusterLocation _folder = null!;
    private int _writes;

    public async Task RunAsync(IEnumerable<HistoryStep> steps)
    {
        _production = AddMachine("first");
        await _production.StartAsync();
        foreach (var step in steps)
        {
            await BackUpProductionAsync();
            await (step switch
            {
                HistoryStep.Writes => BackUpProductionAsync(),
                HistoryStep.CopiedDisk => CopyDiskAsync(),
                HistoryStep.SecondRestoreOfSource => RestoreTwiceAsync(),
                _ => RehearseAsync(step),
            });
            await RecoverAsync(mayAsk: step is not (HistoryStep.Writes or HistoryStep.SecondRestoreOfSource));
        }

        // All backups have applied a retention, which must have spared the other histories.
        foreach (var (folder, value) in _stored)
        {
            await _production.RestoreFromStoreAsync($"--cluster={folder}");
            Assert.Equal(value, await _production.ReadAsync());
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var machine in _machines)
            await machine.DisposeAsync();
        _store.Delete(recursive: true);
    }

    private PlainMachine AddMachine(string site)
    {
        _machines.Add(new(server, agent, _store.FullName, knowsSites ? site : null));
        return _machines[^1];
    }

    private async Task<ClusterLocation> BackUpAsync(PlainMachine machine)
    {
        var value = $"{(machine == _production ? "production" : "copy")} {++_writes}";
        await machine.WriteAsync(value);
        var folder = await machine.BackUpAsync("--keep-last=1");
        _stored[folder] = value;
        return folder;
    }

    private async Task BackUpProductionAsync() => _folder = await BackUpAsync(_production);

    private async Task RecoverAsync(bool mayAsk)
    {
        await _production.StopAsync();
        var file = _production.CreatePath();
        if ((await _production.FetchLatestAsync(file)).Failure is { } refusal)
        {
            Assert.True(mayAsk && refusal.Message.Contains($"{_folder} (", StringComparison.Ordinal), refusal.Message);
            Assert.Null((await _production.FetchLatestAsync(file, _folder.ClusterId)).Failure);
        }

        await _production.RestoreAsync(file);
        var restored = await _production.ReadAsync();
        Assert.True(restored == _stored[_folder], $"the restore has returned '{restored}' instead of '{_stored[_folder]}'");
    }

    private async Task RehearseAsync(HistoryStep step)
    {
        if (step == HistoryStep.RehearsalBesideParkedOriginal)
            await _production.StopAsync();
        var copy = AddMachine(step == HistoryStep.Rehearsal ? "first" : "second");
        await copy.RestoreFromStoreAsync($"--cluster={_folder}");
        if (step == HistoryStep.Rehearsal)
            await BackUpProductionAsync();
        Assert.NotEqual(_folder, await BackUpAsync(copy));
        await copy.StopAsync();
    }

    private async Task CopyDiskAsync()
    {
        var copy = AddMachine("first");
        await _production.CopyDiskAsync(copy);
        await BackUpProductionAsync();
        var original = _folder;
        Assert.NotEqual(original, await BackUpAsync(copy));
        await copy.StopAsync();
        await BackUpProductionAsync();
        Assert.Equal(original, _folder);
    }

    private async Task RestoreTwiceAsync()
    {
        var file = _production.CreatePath();
        await _production.RunAsync(["restore", file, $"--cluster={_folder}"]);
        await _production.RestoreAsync(file);
        await using var standby = new LocalStandby(server, size: 1, agent);
        await standby.StartMembersAsync();
        await standby.StartAgentAsync(_production.Cluster.Endpoints);
        await standby.Cluster.WaitUntilReadyAsync();
        await BackUpProductionAsync();
        var (discarded, earlier) = (await _production.WriteAsync("discarded"), _folder);
        await AwaitAsync(standby, status => status.Header.Revision == discarded);

        await _production.RestoreAsync(file);
        var status = await AwaitAsync(standby, status => status.State.Stall is not null || status.Header.Revision > discarded);

        Assert.True(status.Header.Revision == discarded, "the standby has followed its source into another history");
        Assert.Contains("may hold writes that the source lacks", status.State.Stall, StringComparison.Ordinal);
        await BackUpProductionAsync();
        Assert.NotEqual(earlier, _folder);
    }

    private static async Task<StandbyStatus> AwaitAsync(LocalStandby standby, Func<StandbyStatus, bool> isReached)
    {
        var client = new Standby.StandbyClient(standby.Cluster.GetChannel(standby.Cluster.Members[0]));
        StandbyStatus status = null!;
        await Until.TrueAsync("the standby has reacted", async () => isReached(status = await client.StatusAsync(new())));
        return status;
    }
}
