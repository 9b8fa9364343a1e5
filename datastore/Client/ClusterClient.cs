// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;

namespace Raft.Client;

/// <summary>
/// Sends each call once, to the member that has answered last. After a unary call has failed, later calls go to the next member, or log
/// in again. Thread-safe.
/// </summary>
/// <param name="members">At least one, in the order of preference.</param>
public sealed class ClusterClient(IReadOnlyList<MemberChannel> members) : CallInvoker, IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    /// <summary>How long a race waits for the current member before it asks the others.</summary>
    private static readonly TimeSpan HeadStart = TimeSpan.FromSeconds(1);

    private readonly Connection[] _given = [.. members.Select(static member => new Connection(member))];
    private volatile Connection[] _substitutes = [];
    private Connection? _chosen;

    /// <summary>The options for a call that has no reason for another deadline.</summary>
    public static CallOptions Options => new(deadline: DateTime.UtcNow + Timeout);

    /// <summary>The clock of all waits on this cluster. Only the deadlines of calls use the system's, because gRPC does.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    public IReadOnlyList<MemberChannel> Members => members;

    /// <summary>The member that gets the next call.</summary>
    public MemberChannel CurrentMember => Chosen.Member;

    /// <summary>Calls that member. Their failures have no effect on later calls.</summary>
    public CallInvoker Current => Chosen.Channel.CreateCallInvoker();

    private Connection Chosen => Volatile.Read(ref _chosen) ?? _given[0];

    /// <summary>Further members. They get calls only after they have won a race.</summary>
    public IReadOnlyList<MemberChannel> Substitutes
    {
        get => [.. _substitutes.Select(static known => known.Member)];
        set => _substitutes = [.. value.Select(member => Array.Find(_substitutes, known => known.Member == member) ?? new(member))];
    }

    /// <summary>Sends a request that is safe to repeat to one member after the other, until one of them answers.</summary>
    public async Task<T> CallAsync<T>(Func<CallInvoker, AsyncUnaryCall<T>> call)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await call(this);
            }
            catch (RpcException error) when (error.IsMemberDown() ? attempt < members.Count : error.IsLoggedOut() && attempt == 1)
            {
                // The failed call has prepared the next one.
            }
        }
    }

    /// <summary>
    /// Sends a small read to the current member and, unless that one answers quickly, to all others. The first to answer gets the later
    /// calls. So no number of sick members hides a working one.
    /// </summary>
    /// <param name="readAsync">Its calls need a deadline, because the slower ones are left running.</param>
    public async Task<T> RaceAsync<T>(Func<CallInvoker, Task<T>> readAsync)
    {
        var first = Chosen;
        List<Task<T>> reads = [ReadAsync(first, readAsync)];
        await ((Task)reads[0]).WaitAsync(HeadStart, Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (HasAnswer(reads[0]))
            return await reads[0];

        Connection[] asked = [first, .. _given.Concat(_substitutes).Where(other => other != first)];
        reads.AddRange(asked[1..].Select(other => ReadAsync(other, readAsync)));
        await foreach (var read in Task.WhenEach(reads))
        {
            if (!HasAnswer(read))
                continue;
            Volatile.Write(ref _chosen, asked[reads.IndexOf(read)]);
            return await read;
        }

        return await reads[0];

        static bool HasAnswer(Task read) =>
            read.IsCompleted && !(read.Exception?.InnerException is RpcException error && error.IsMemberDown());
    }

    /// <summary>Prepares the later calls after a failure: they go to the next member, or log in again.</summary>
    public void NoteFailure(MemberChannel member, RpcException error)
    {
        var chosen = Volatile.Read(ref _chosen);
        var current = chosen ?? _given[0];
        if (error.IsLoggedOut())
            member.Login?.Forget();
        else if (error.IsMemberDown() && ReferenceEquals(member, current.Member))
            Interlocked.CompareExchange(ref _chosen, _given[(Array.IndexOf(_given, current) + 1) % _given.Length], chosen);
    }

    /// <summary>Sends a request that is not safe to repeat. A read finds an available member first.</summary>
    public async Task<T> CallOnceAsync<T>(Func<CallInvoker, AsyncUnaryCall<T>> call)
    {
        await CallAsync(static member => new Cluster.ClusterClient(member).MemberListAsync(new() { Linearizable = true }, Options));
        return await call(this);
    }

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request)
    {
        var chosen = Chosen;
        var call = chosen.Channel.CreateCallInvoker().AsyncUnaryCall(method, host, options, request);
        return new(ObserveAsync(call.ResponseAsync, chosen), call.ResponseHeadersAsync, call.GetStatus, call.GetTrailers, call.Dispose);
    }

    public override TResponse BlockingUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) =>
        AsyncUnaryCall(method, host, options, request).GetAwaiter().GetResult();

    public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) =>
        Current.AsyncServerStreamingCall(method, host, options, request);

    public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options) => Current.AsyncClientStreamingCall(method, host, options);

    public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options) => Current.AsyncDuplexStreamingCall(method, host, options);

    public void Dispose() => Array.ForEach([.. _given, .. _substitutes], static connection => connection.Channel.Dispose());

    private async Task<T> ObserveAsync<T>(Task<T> response, Connection connection)
    {
        try
        {
            return await response;
        }
        catch (RpcException error)
        {
            NoteFailure(connection.Member, error);
            throw;
        }
    }

    private static async Task<T> ReadAsync<T>(Connection connection, Func<CallInvoker, Task<T>> readAsync)
    {
        var channel = connection.Channel;
        try
        {
            return await readAsync(channel.CreateCallInvoker());
        }
        catch (RpcException error) when (error.IsLoggedOut() && connection.Member.Login is { } login)
        {
            login.Forget();
            return await readAsync(channel.CreateCallInvoker());
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.DeadlineExceeded)
        {
            // A firewall may have dropped the connection. Its other calls can still complete, and it closes once it is idle.
            connection.Replace(channel);
            throw;
        }
    }

    private sealed class Connection(MemberChannel member)
    {
        private GrpcChannel _channel = member.Open();

        public MemberChannel Member => member;

        public GrpcChannel Channel => Volatile.Read(ref _channel);

        public void Replace(GrpcChannel failed) => Interlocked.CompareExchange(ref _channel, member.Open(), failed);
    }
}
