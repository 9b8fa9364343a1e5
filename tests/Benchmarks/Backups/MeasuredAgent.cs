// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Security.Cryptography;
using Raft.AgentApi;
using Raft.Benchmarks.Servers;
using Raft.Processes;

namespace Raft.Benchmarks.Backups;

/// <summary>Runs the agent as a separate process, with an encrypted store in a local directory.</summary>
internal sealed class MeasuredAgent : IDisposable
{
    private readonly string _program;
    private readonly DirectoryInfo _folder;
    private readonly StoreSettings _store;

    public MeasuredAgent(string program, DirectoryInfo data)
    {
        _program = program;
        _folder = data.CreateSubdirectory($"agent-{Guid.NewGuid():N}");
        var keyFile = Path.Combine(_folder.FullName, "key");
        File.WriteAllText(keyFile, RandomNumberGenerator.GetHexString(64));
        _store = new() { Volume = new(_folder.CreateSubdirectory("store").FullName), Encryption = new(keyFile, []) };
    }

    public async Task<BackupResult> BackUpAsync(MeasuredCluster cluster, CancellationToken cancellationToken)
    {
        var leader = await cluster.GetLeaderAsync();
        var header = await cluster.GetHeaderAsync();
        var location = new BackupLocation(new("default", "benchmark", $"{header.ClusterId:x}"), $"{Guid.NewGuid():N}");
        var followersFirst = cluster.Members.OrderBy(member => member == leader);
        var members = new MemberAccess([.. followersFirst.Select(member => new AgentEndpoint(member.Name, member.ClientUrl))]);
        return (await RunAsync(new BackupTask(_store, location, members), cancellationToken)).Backup!;
    }

    public Task RestoreAsync(BackupResult backup, LocalMember member, long revisionBump, CancellationToken cancellationToken)
    {
        var origin = new RestoreOrigin.NamedBackup(BackupLocation.TryParse(backup.Uri)!);
        var target = new MemberAccess([new(member.Name, member.PeerUrl)]);
        return RunAsync(new RestoreTask(_store, origin, target, ClusterId: 1, MemberId: 1, revisionBump), cancellationToken);
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private async Task<AgentResult> RunAsync(AgentTask task, CancellationToken cancellationToken)
    {
        var resultPath = Path.Combine(_folder.FullName, $"{Guid.NewGuid():N}.json");
        using var process = Process.Start(new ProcessStartInfo(_program)
        {
            Environment = { [AgentProtocol.TaskVariable] = AgentProtocol.Encode(task with { ResultPath = resultPath }) },
        })!;
        await using var kill = cancellationToken.Register(process.Kill);
        await process.WaitForExitAsync(cancellationToken);
        var result = await File.ReadAllTextAsync(resultPath, cancellationToken);
        return process.ExitCode == 0
            ? AgentProtocol.TryDecodeResult(result)!
            : throw new InvalidOperationException($"the agent failed: {result}");
    }
}
