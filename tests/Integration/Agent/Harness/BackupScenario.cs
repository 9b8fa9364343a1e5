// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Net.Client;
using Raft.Agent.Layout;
using Raft.Agent.Members;
using Raft.Agent.Tests.Stores;
using Raft.AgentApi;
using Raft.Processes;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Agent.Tests.Harness;

/// <summary>A cluster of real processes under concurrent writes, a store, and an agent in the test process.</summary>
internal sealed class BackupScenario : IAsyncDisposable
{
    public const string Schedule = "hourly";

    private readonly List<GrpcChannel> _channels;

    private BackupScenario(LocalCluster cluster, TestBucket bucket, ulong clusterId)
    {
        (Cluster, Bucket, Location) = (cluster, bucket, new ClusterLocation("default", "sample", $"{clusterId:x}"));
        _channels = [.. Members.Endpoints.Select(endpoint => Members.Open(endpoint))];
        Writers = new RecordingWriters(_channels);
    }

    public LocalCluster Cluster { get; }

    public TestBucket Bucket { get; }

    public ClusterLocation Location { get; }

    public RecordingWriters Writers { get; }

    public EncryptionSettings? Encryption { get; set; }

    public BackupSafeguards Safeguards { get; set; } = new();

    /// <summary>The names of the objects that the agent's tasks find in cold storage.</summary>
    public HashSet<string> Cold { get; } = [];

    public StoreSettings Store => Bucket.Settings with { Encryption = Encryption };

    public MemberAccess Members => Access(Cluster.Members);

    public GrpcChannel Channel => _channels[0];

    public KV.KVClient Keys => new(Channel);

    public static async Task<BackupScenario> StartAsync(int members = 1, StoreKind store = StoreKind.Volume, params string[] options)
    {
        var bucket = await TestBucket.CreateAsync(store);
        var cluster = await LocalCluster.StartAsync(members, options);
        await WaitUntilStartupEntriesAreAppliedAsync(cluster);
        var status = await new Maintenance.MaintenanceClient(cluster.GetChannel(cluster.Members[0])).StatusAsync(new());
        var scenario = new BackupScenario(cluster, bucket, status.Header.ClusterId);
        await scenario.Writers.WaitForWritesAsync();
        return scenario;
    }

    public static MemberAccess Access(IEnumerable<LocalMember> members) =>
        new([.. members.Select(static member => new AgentEndpoint(member.Name, member.ClientUrl))]);

    public static RestoreOrigin Newest(RecoveryPoint? target = null) => new RestoreOrigin.NewestBackup(target ?? RecoveryPoint.Latest);

    public RestoreOrigin Named(string id, RecoveryPoint? target = null) => new RestoreOrigin.NamedBackup(new(Location, id), target);

    public BackupTask Backup(string id) => new(Store, new(Location, id), Members, Schedule);

    public VerifyTask Verification(string id) => new(Store, new(Location, id), Cluster.Folder);

    public RetentionTask Retention(RetentionSettings policy) => new(Store, Location, Schedule, policy);

    public ArchiveTask Archiving() => new(Store, Location, Members, TimeSpan.FromMilliseconds(200), Schedule);

    public TaskRunner CreateRunner() =>
        new(new ScenarioLogger()) { Safeguards = Safeguards, CreateStore = (settings, _, _) => new ColdStore(Bucket.Open(settings), Cold) };

    public RunningArchiver StartArchiver(ArchiveTask? task = null) => new(CreateRunner(), task ?? Archiving());

    public BackupRepository OpenRepository() => new(Bucket.Open(), Encryption);

    public Task<AgentResult> RunAsync(AgentTask task) => CreateRunner().RunAsync(task, TestContext.Current.CancellationToken);

    public async Task<AgentResult> SucceedAsync(AgentTask task)
    {
        var result = await RunAsync(task);
        Assert.Null(result.Failure);
        return result;
    }

    public async Task<AgentFailure> FailAsync(AgentTask task, AgentFailureReason reason, string message = "")
    {
        var failure = (await RunAsync(task)).Failure;
        Assert.Equal(reason, failure?.Reason);
        Assert.Contains(message, failure!.Message, StringComparison.Ordinal);
        return failure;
    }

    public async Task<BackupResult> BackUpAsync(string id)
    {
        var backup = (await SucceedAsync(Backup(id))).Backup!;
        Assert.InRange(Writers.GetRevisionBefore(backup.StartedAt), 1, backup.Revision);
        return backup;
    }

    /// <summary>
    /// Restores a backup into a new member, and compares its data with the acknowledged writes and with the original cluster.
    /// </summary>
    public async Task<RestoreResult> RestoreAsync(RestoreOrigin origin)
    {
        await using var destination = await RestoreDestination.StartAsync();
        return await RestoreAsync(origin, destination);
    }

    public async Task<RestoreResult> RestoreAsync(RestoreOrigin origin, RestoreDestination destination)
    {
        var result = (await SucceedAsync(destination.CreateTask(Store, origin))).Restore!;
        await AssertRestoredAsync(destination, result.Revision);
        return result;
    }

    public async Task AssertRestoredAsync(RestoreDestination destination, long revision)
    {
        await destination.WaitUntilReadyAsync();
        await Writers.AssertContainedAsync(destination.Channel, revision);
        var original = await new Maintenance.MaintenanceClient(Channel).HashKVAsync(new() { Revision = revision });
        var restored = await new Maintenance.MaintenanceClient(destination.Channel).HashKVAsync(new() { Revision = revision });
        Assert.Equal((original.Hash, RestoreDestination.ClusterId), (restored.Hash, restored.Header.ClusterId));
    }

    public Task<PositionResponse> GetPositionAsync() => new Archive.ArchiveClient(Channel).PositionAsync(new()).ResponseAsync;

    /// <summary>Waits until the archiver has stored all writes so far, and returns their position.</summary>
    public async Task<StatePosition> WaitUntilArchivedAsync(RunningArchiver archiver)
    {
        var position = (await GetPositionAsync()).Applied;
        await archiver.WaitForIndexAsync(position.LogIndex);
        return position;
    }

    /// <summary>Writes an incompressible value.</summary>
    public Task<PutResponse> PutAsync(string key, int bytes = 8, long lease = 0) => Keys.PutAsync(new PutRequest
    {
        Key = ByteString.CopyFromUtf8(key),
        Value = UnsafeByteOperations.UnsafeWrap(RandomNumberGenerator.GetBytes(bytes)),
        Lease = lease,
    }).ResponseAsync;

    public async Task FillAsync(int mebibytes)
    {
        for (var number = 0; number < mebibytes; number++)
            await PutAsync($"large/{number}", 1 << 20);
    }

    /// <summary>Returns the sorted names of the cluster's objects that start with a prefix, such as <c>full/</c>.</summary>
    public async Task<List<string>> ListAsync(string prefix)
    {
        using var store = Bucket.Open();
        return await store.ListAsync($"{Location}/{prefix}", default).Select(static stored => stored.Name).Order().ToListAsync();
    }

    /// <summary>Returns the file that contains an object of a volume store.</summary>
    public string GetPath(string name) => Path.Combine(Store.Volume!.Path, name);

    public async ValueTask DisposeAsync()
    {
        await Writers.DisposeAsync();
        _channels.ForEach(static channel => channel.Dispose());
        await Cluster.DisposeAsync();
        await Bucket.DisposeAsync();
    }

    /// <remarks>
    /// A member can become ready before it publishes its client URLs and raises the cluster version. These log entries create no
    /// revision, so they would break the tests that derive a revision from a log index.
    /// </remarks>
    private static async Task WaitUntilStartupEntriesAreAppliedAsync(LocalCluster cluster)
    {
        await cluster.WaitForLatestVersionAsync();
        await LocalCluster.WaitUntilAsync("all members have published their client URLs", cluster.Members[0], async () =>
        {
            var client = new Protocol.Etcd.Cluster.ClusterClient(cluster.GetChannel(cluster.Members[0]));
            return (await client.MemberListAsync(new())).Members.All(static member => member.ClientURLs.Count > 0);
        });
    }
}
