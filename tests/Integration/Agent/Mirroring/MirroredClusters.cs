// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Agent.Members;
using Raft.AgentApi;
using Raft.Client;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Agent.Tests.Mirroring;

/// <summary>The source (etcd) and the empty target cluster of a migration.</summary>
internal sealed class MirroredClusters(int targetSize = 1) : IAsyncDisposable
{
    private ClusterClient? _sourceMembers;

    public LocalCluster Source { get; } = new(ServerProgram.Etcd.With("--unsafe-no-fsync", "--log-level=error", "--bcrypt-cost=4"), 1);

    public LocalCluster Target { get; } = new(ServerProgram.Raft.With("--bcrypt-cost=4", "--memory-limit=192Mi"), targetSize);

    public CallInvoker SourceCalls => Source.GetChannel(Source.Members[0]).CreateCallInvoker();

    public ClusterClient SourceMembers => _sourceMembers ??= GetAccess(Source).OpenAll();

    public CallInvoker TargetCalls => Target.GetChannel(Target.Members[0]).CreateCallInvoker();

    public KV.KVClient SourceKeys => new(SourceCalls);

    public KV.KVClient TargetKeys => new(TargetCalls);

    public MirrorTask Follow => new(GetAccess(Source), GetAccess(Target));

    public MirrorTask Cutover => Follow with { Cutover = true };

    public static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    /// <summary>Lists the keys that sort before <paramref name="end"/>, each with its value and lease.</summary>
    public static async Task<List<string>> ListAsync(KV.KVClient keys, string end = "\0") =>
    [
        .. (await keys.RangeAsync(new() { Key = Bytes("\0"), RangeEnd = Bytes(end) })).Kvs
            .Select(pair => $"{pair.Key.ToStringUtf8()}={pair.Value.ToStringUtf8()} {pair.Lease}"),
    ];

    public async Task StartAsync()
    {
        Source.StartAll();
        Target.StartAll();
        await Task.WhenAll(Source.WaitUntilReadyAsync(), Target.WaitUntilReadyAsync());
    }

    /// <summary>Puts keys into the source in one transaction and returns its revision.</summary>
    public async Task<long> PutAsync(IEnumerable<string> keys, string value = "1", long lease = 0)
    {
        var puts = keys.Select(key => new RequestOp { RequestPut = new() { Key = Bytes(key), Value = Bytes(value), Lease = lease } });
        return (await SourceKeys.TxnAsync(new() { Success = { puts } })).Header.Revision;
    }

    public async Task FillAsync(int keys)
    {
        foreach (var chunk in Enumerable.Range(0, keys).Chunk(128))
            await PutAsync(chunk.Select(number => $"key/{number}"));
    }

    /// <param name="end">
    /// The exclusive end of the key range to read from the target. Before the cutover, pass "r" to exclude the mirror's checkpoint key.
    /// </param>
    public async Task AssertEqualAsync(string end = "\0") => Assert.Equal(await ListAsync(SourceKeys), await ListAsync(TargetKeys, end));

    public async ValueTask DisposeAsync()
    {
        _sourceMembers?.Dispose();
        await Source.DisposeAsync();
        await Target.DisposeAsync();
    }

    private static MemberAccess GetAccess(LocalCluster cluster) =>
        new([.. cluster.Members.Select(member => new AgentEndpoint(member.Name, member.ClientUrl))]);
}
