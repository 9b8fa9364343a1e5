// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Net.Client;
using Raft.AgentApi;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Agent.Tests.Harness;

/// <summary>A cluster of one member with its agent. It keeps its addresses and its name in the store through all restores.</summary>
/// <param name="agent">The path of the agent.</param>
/// <param name="site">The name of the Kubernetes cluster that the agent believes to be in, if any.</param>
internal sealed class PlainMachine(ServerProgram server, string agent, string store, string? site = null) : IAsyncDisposable
{
    private static readonly ByteString Key = ByteString.CopyFromUtf8("/app/key");

    public LocalCluster Cluster { get; } = new(server, size: 1);

    public LocalMember Member => Cluster.Members[0];

    public string Agent { get; set; } = agent;

    private KeyValuePair<string, string>[] Variables =>
    [
        new("ETCDCTL_ENDPOINTS", Cluster.Endpoints), new("RAFT_AGENT_STORE", store), new("RAFT_AGENT_SCRATCH_DIR", Cluster.Folder),
        .. SiteVariables,
    ];

    private KeyValuePair<string, string>[] SiteVariables => site is null
        ? []
        : [new(AgentProtocol.SiteVariable, PemEncoding.WriteString("CERTIFICATE", ByteString.CopyFromUtf8(site).Span))];

    public async Task StartAsync(params string[] flags)
    {
        Cluster.Start(Member, options: flags);
        await Cluster.WaitUntilReadyAsync();
    }

    public Task StopAsync() => Member.Process?.KillAsync() ?? Task.CompletedTask;

    public string CreatePath() => Path.Combine(Cluster.Folder, $"{Guid.NewGuid():N}");

    /// <returns>The revision of the write.</returns>
    public async Task<long> WriteAsync(string value)
    {
        // A shared channel would back off after each restart.
        using var channel = GrpcChannel.ForAddress(Member.ClientUrl);
        return (await new KV.KVClient(channel).PutAsync(new() { Key = Key, Value = ByteString.CopyFromUtf8(value) })).Header.Revision;
    }

    public async Task<string> ReadAsync()
    {
        using var channel = GrpcChannel.ForAddress(Member.ClientUrl);
        var read = await new KV.KVClient(channel).RangeAsync(new() { Key = Key });
        return read.Kvs.Single().Value.ToStringUtf8();
    }

    public ChildProcess StartAgent(params string[] arguments) => ChildProcess.Start(Agent, arguments, Variables);

    /// <returns>The standard output and error.</returns>
    public async Task<string> RunAsync(string[] arguments, int expected = 0)
    {
        await using var command = StartAgent(arguments);
        Assert.True(await command.WaitForExitAsync() == expected, $"{string.Join(' ', arguments)}: {command.Output}");
        return command.Output;
    }

    public async Task<JsonArray> ListAsync() => JsonNode.Parse(await RunAsync(["list", "-o=json"]))!["clusters"]!.AsArray();

    /// <returns>The folder of the backup.</returns>
    public async Task<ClusterLocation> BackUpAsync(params string[] flags)
    {
        var output = await RunAsync(["backup", .. flags]);
        var uri = output.Split().Single(static word => word.Contains("/full/", StringComparison.Ordinal));
        return BackupLocation.TryParse(uri)!.Cluster;
    }

    /// <summary>Starts an archiver, and waits for its first backup.</summary>
    public async Task<ChildProcess> ArchiveAsync()
    {
        var archiver = StartAgent("archive", "--max-delay=1s");
        await Until.TrueAsync("the log is archived", () => archiver.Output.Contains("can be restored", StringComparison.Ordinal));
        return archiver;
    }

    /// <summary>Returns the present time, once an archive reaches it.</summary>
    public async Task<DateTimeOffset> AwaitArchiveAsync()
    {
        var now = DateTimeOffset.UtcNow;
        await Until.TrueAsync("the archive is current", async () => (await ListAsync())
            .SelectMany(static history => history!["restorable"]!.AsArray())
            .Any(period => (DateTimeOffset)period!["to"]! > now));
        return now;
    }

    /// <summary>Runs the task that the operator gives to the agent for an optional restore, but into a file.</summary>
    public async Task<AgentResult> FetchLatestAsync(string file, string? clusterId = null)
    {
        var origin = new RestoreOrigin.NewestBackup(RecoveryPoint.Latest, "default", "raft", clusterId, IsOptional: true);
        var task = new RestoreTask(new() { Volume = new(store) }, origin, new([]), ClusterId: 0, MemberId: 0, BumpRevision: null);
        await using var process = new AgentProcess(Agent, task with { SnapshotFile = file }, SiteVariables);
        return await process.WaitForResultAsync();
    }

    public async Task RestoreAsync(string file, params string[] flags)
    {
        await StopAsync();
        if (Directory.Exists(Member.DataDirectory))
            Directory.Delete(Member.DataDirectory, recursive: true);
        string[] arguments =
        [
            "snapshot", "restore", file, $"--name={Member.Name}", $"--data-dir={Member.DataDirectory}",
            $"--initial-advertise-peer-urls={Member.PeerUrl}", $"--initial-cluster={Member.Name}={Member.PeerUrl}", .. flags,
        ];
        await using var restore = ChildProcess.Start(Cluster.Program.Path, arguments);
        Assert.True(await restore.WaitForExitAsync() == 0, restore.Output);
        await StartAsync();
    }

    /// <summary>Restores with the command of the agent, and returns its output.</summary>
    public async Task<string> RestoreFromStoreAsync(params string[] flags)
    {
        var file = CreatePath();
        var output = await RunAsync(["restore", file, .. flags]);
        await RestoreAsync(file);
        return output;
    }

    /// <summary>Gives a copy of this machine's disk to another one, which then starts as the same member.</summary>
    public async Task CopyDiskAsync(PlainMachine target)
    {
        await Member.Process!.TerminateAsync();
        await using var copy = ChildProcess.Start("cp", ["-a", Member.DataDirectory, target.Member.DataDirectory]);
        Assert.Equal(0, await copy.WaitForExitAsync());
        await Task.WhenAll(StartAsync(), target.StartAsync());
    }

    public ValueTask DisposeAsync() => Cluster.DisposeAsync();
}
