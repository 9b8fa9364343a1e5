// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Raft.Agent.Mirroring;
using Raft.AgentApi;
using Raft.Client;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Pair = Raft.Protocol.Etcd.KeyValue;

namespace Raft.Agent.RollingBack;

/// <summary>The cluster that is being rolled back. Reads are repeated during an election or the restart of a member.</summary>
internal sealed class LiveCluster(CallInvoker invoker, RollbackTask task, CancellationToken cancellationToken)
{
    private static readonly TimeSpan RetryPeriod = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);

    public MirroredRange Range { get; } = MirroredRange.FromPrefix(task.Prefix);

    /// <summary>The connection for reads. It repeats failed calls.</summary>
    public MirrorConnection Reads { get; } = new(invoker.Intercept(new Repeater()), cancellationToken);

    public CallOptions Options => Reads.Options;

    /// <summary>Repeats an operation while it fails for a temporary reason.</summary>
    public static async Task<T> RetryAsync<T>(Func<Task<T>> attempt, CancellationToken cancellationToken)
    {
        for (var end = DateTime.UtcNow + RetryPeriod; ; await Task.Delay(RetryDelay, cancellationToken))
        {
            try
            {
                return await attempt();
            }
            catch (RpcException error) when (error.IsTemporary() && DateTime.UtcNow < end)
            {
            }
        }
    }

    /// <summary>Returns the current revision. Also checks the ID, because the address can come to belong to a new cluster.</summary>
    public async Task<long> ReadRevisionAsync()
    {
        var header = await Reads.ReadHeaderAsync(Range);
        return ulong.TryParse(task.Cluster.ClusterId, NumberStyles.HexNumber, null, out var id) && id == header.ClusterId
            ? header.Revision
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

    public async Task<LocateResponse> LocateAsync(LocateRequest request)
    {
        try
        {
            return await new Revisions.RevisionsClient(Reads.Invoker).LocateAsync(request, Options);
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.Unimplemented)
        {
            return new() { IsUndated = true }; // a release without times
        }
    }

    /// <summary>Returns when a revision was written, or null if the history does not know.</summary>
    public async Task<DateTimeOffset?> FindTimeAsync(long? revision) =>
        revision is { } known && await LocateAsync(new() { Revision = known }) is { TimeUnixMs: > 0 and var unixMs }
            ? DateTimeOffset.FromUnixTimeMilliseconds(unixMs)
            : null;

    public async Task<Pair?> FindAsync(ByteString key) => (await Reads.Keys.RangeAsync(new() { Key = key }, Options)).Kvs.SingleOrDefault();

    /// <summary>Sends a transaction once. The caller must check the keys again before it repeats one.</summary>
    public Task<TxnResponse> WriteAsync(TxnRequest request) => new KV.KVClient(invoker).TxnAsync(request, Options).ResponseAsync;

    private sealed class Repeater : Interceptor
    {
        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            TRequest request, ClientInterceptorContext<TRequest, TResponse> context,
            AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
        {
            var response = RetryAsync(AttemptAsync, context.Options.CancellationToken);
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
