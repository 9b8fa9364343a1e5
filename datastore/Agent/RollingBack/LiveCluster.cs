// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Raft.Agent.Members;
using Raft.AgentApi;
using Raft.Client;
using Raft.Client.Reading;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Pair = Raft.Protocol.Etcd.KeyValue;

namespace Raft.Agent.RollingBack;

/// <summary>The cluster that is being rolled back. Reads are repeated during an election or the restart of a member.</summary>
internal sealed class LiveCluster(ClusterClient members, RollbackTask task, CancellationToken cancellationToken)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);

    public static Retry Retry { get; } = new() { Patience = TimeSpan.FromMinutes(1) };

    public ClusterClient Members => members;

    public KeyInterval Range { get; } = KeyInterval.FromPrefix(task.Prefix);

    /// <summary>The connection for reads. It repeats failed calls.</summary>
    public ClusterCalls Reads { get; } = new(members.Intercept(new Repeater()), cancellationToken);

    public CallOptions Options => Reads.Options;

    public Task<long> ReadRevisionAsync() =>
        Retry.RunAsync(async () => (await ReadHeaderAsync(cancellationToken)).Revision, cancellationToken);

    /// <summary>Also checks the cluster's ID, because the address can come to belong to a new cluster.</summary>
    public async Task<ResponseHeader> ReadHeaderAsync(CancellationToken stop)
    {
        var header = await members.RaceAsync(member => Range.ReadHeaderAsync(member, Options.WithCancellationToken(stop)));
        return ulong.TryParse(task.Cluster.GetIdOfMembers(), NumberStyles.HexNumber, null, out var id) && id == header.ClusterId
            ? header
            : throw new AgentException(
                AgentFailureReason.WrongCluster,
                $"The rollback is for the cluster with the ID {task.Cluster.ClusterId}, but this one has the ID {header.ClusterId:x}.");
    }

    public async Task<bool> HasRevisionAsync(long revision)
    {
        try
        {
            await Reads.Keys.RangeAsync(new() { Key = Range.Start, Revision = revision, CountOnly = true }, Options);
            return true;
        }
        catch (RpcException error) when (error.IsCompacted())
        {
            return false;
        }
    }

    public async Task<PositionResponse> ReadPositionAsync() => await new Archive.ArchiveClient(Reads.Invoker).PositionAsync(new(), Options);

    public async Task<LocateResponse> LocateAsync(LocateRequest request) =>
        await new Revisions.RevisionsClient(Reads.Invoker).LocateAsync(request, Options);

    /// <summary>Returns when a revision was written, or null if the history does not know.</summary>
    public async Task<DateTimeOffset?> FindTimeAsync(long? revision) =>
        revision is { } known && await LocateAsync(new() { Revision = known }) is { TimeUnixMs: > 0 and var unixMs }
            ? DateTimeOffset.FromUnixTimeMilliseconds(unixMs)
            : null;

    public async Task<Pair?> FindAsync(ByteString key) => (await Reads.Keys.RangeAsync(new() { Key = key }, Options)).Kvs.SingleOrDefault();

    /// <summary>Sends a transaction once. The caller must check the keys again before it repeats one.</summary>
    public Task<TxnResponse> WriteAsync(TxnRequest request) => new KV.KVClient(members).TxnAsync(request, Options).ResponseAsync;

    private sealed class Repeater : Interceptor
    {
        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            TRequest request, ClientInterceptorContext<TRequest, TResponse> context,
            AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
        {
            var response = Retry.RunAsync(AttemptAsync, context.Options.CancellationToken);
            return new(response, Task.FromResult(Metadata.Empty), static () => Status.DefaultSuccess, static () => Metadata.Empty,
                static () => { });

            async Task<TResponse> AttemptAsync()
            {
                using var call = continuation(
                    request, new(context.Method, context.Host, context.Options.WithDeadline(DateTime.UtcNow + CallTimeout)));
                return await call;
            }
        }
    }
}
