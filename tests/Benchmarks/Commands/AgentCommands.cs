// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;

namespace Raft.Benchmarks.Commands;

/// <summary>
/// Times raft-agent with an encrypted store in a folder. <c>etcdctl snapshot save</c> is no counterpart of its backup, which also
/// compresses, encrypts and verifies the data.
/// </summary>
internal sealed class AgentCommands(FilledCluster cluster, CommandPrograms programs, CommandRows rows)
{
    private readonly TimedProgram _agent = cluster.Connect(programs.Agent);
    private readonly string _keys = cluster.Input.KeysTitle;

    /// <summary>Brings back the keys of only one tenant, because a transaction for each key would take most of the round.</summary>
    /// <param name="revision">The revision before all keys were deleted.</param>
    public Task MeasureRollbackAsync(long revision)
    {
        var prefix = SeededData.TenantPrefix(0);
        var keys = cluster.Keys.Count(key => key.StartsWith(prefix, StringComparison.Ordinal));
        string[] arguments = ["rollback", $"--prefix={prefix}", $"--revision={revision}", "--yes"];
        return rows.MeasureOnceAsync(
            $"raft-agent rollback, {keys:N0} of {_keys}", () => _agent.RunAsync(arguments, $"The rollback has created {keys},"));
    }

    public async Task MeasureBackupsAsync()
    {
        var store = await CreateStoreAsync();
        var revision = await cluster.GetRevisionAsync();
        await rows.MeasureOnceAsync(
            $"raft-agent backup, {_keys}", () => _agent.RunAsync(["backup", .. store], $"is verified: revision {revision},"));
        await rows.MeasureAsync($"raft-agent list, {_keys}", () => _agent.RunAsync(["list", .. store], "Verified"));
        await rows.MeasureAsync($"raft-agent verify, {_keys}", () => _agent.RunAsync(["verify", .. store], "is intact"));
        await rows.MeasureAsync(
            $"raft-agent restore, {_keys}",
            () => _agent.RunAsync(["restore", cluster.NewPath(), .. store], $"has the state of revision {revision},"));
    }

    /// <summary>Returns the flags that select the new store.</summary>
    private async Task<string[]> CreateStoreAsync()
    {
        var folder = Directory.CreateDirectory(cluster.NewPath());
        var keyFile = cluster.NewPath();
        await File.WriteAllTextAsync(keyFile, RandomNumberGenerator.GetHexString(64));
        return [$"--store={folder.FullName}", $"--encryption-key-file={keyFile}"];
    }
}
