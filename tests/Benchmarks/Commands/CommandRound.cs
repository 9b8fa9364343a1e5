// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Servers;

namespace Raft.Benchmarks.Commands;

/// <summary>Times the commands of one server, each with a small and a large input.</summary>
internal sealed class CommandRound(ServerKind kind, CommandPrograms programs, DirectoryInfo data, CancellationToken stop)
{
    /// <param name="record">Receives the title and the milliseconds of each row. Counterparts have the same title for all servers.</param>
    public async Task RunAsync(Action<string, double> record)
    {
        var rows = new CommandRows(record);
        await MeasureAsync(CommandInput.Small, rows);
        await MeasureAsync(CommandInput.Large, rows);
        if (!kind.IsEtcd)
            await new PluginCommands(kind, programs, data, stop).MeasureAsync(rows);
    }

    private async Task MeasureAsync(CommandInput input, CommandRows rows)
    {
        await using var cluster = new FilledCluster(kind, input, data, stop);
        await cluster.StartAsync();
        var etcdctl = new EtcdctlCommands(cluster, programs, rows);
        var server = new ServerCommands(cluster, programs, rows);
        if (input == CommandInput.Small)
            await server.MeasureVersionAndHelpAsync();

        await etcdctl.MeasureRequestsAsync();
        await server.MeasureValuesAsync();
        var snapshot = cluster.NewPath();
        await etcdctl.MeasureSaveAsync(snapshot);
        await server.MeasureSnapshotAsync(snapshot);
        await server.MeasureStartAsync();
        await etcdctl.MeasureCleanupAsync();
        var beforeDelete = await cluster.GetRevisionAsync();
        await etcdctl.MeasureDeleteAsync();
        if (kind.IsEtcd)
            return;

        // The commands without a counterpart come last, so that all servers have the same history in the compared rows.
        var agent = new AgentCommands(cluster, programs, rows);
        await agent.MeasureRollbackAsync(beforeDelete);
        await cluster.WriteKeysAsync();
        await agent.MeasureBackupsAsync();
        await server.MeasureAdditionsAsync();
    }
}
