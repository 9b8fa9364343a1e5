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

    private readonly GrpcChannel[] _channels = [.. members.Select(static member => member.Open())];
    private int _current;

    /// <summary>The options for a call that has no reason for another deadline.</summary>
    public static CallOptions Options => new(deadline: DateTime.UtcNow + Timeout);

    public IReadOnlyList<MemberChannel> Members => members;

    /// <summary>The member that gets the next call.</summary>
    public MemberChannel CurrentMember => members[Volatile.Read(ref _current)];

    private CallInvoker Current => _channels[Volatile.Read(ref _current)].CreateCallInvoker();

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

    /// <summary>Sends a request that is not safe to repeat. A read finds an available member first.</summary>
    public async Task<T> CallOnceAsync<T>(Func<CallInvoker, AsyncUnaryCall<T>> call)
    {
        await CallAsync(static member => new Cluster.ClusterClient(member).MemberListAsync(new() { Linearizable = true }, Options));
        return await call(this);
    }

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request)
    {
        var index = Volatile.Read(ref _current);
        var call = _channels[index].CreateCallInvoker().AsyncUnaryCall(method, host, options, request);
        return new(ObserveAsync(call.ResponseAsync, index), call.ResponseHeadersAsync, call.GetStatus, call.GetTrailers, call.Dispose);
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

    public void Dispose() => Array.ForEach(_channels, static channel => channel.Dispose());

    private async Task<T> ObserveAsync<T>(Task<T> response, int index)
    {
        try
        {
            return await response;
        }
        catch (RpcException error)
        {
            if (error.IsMemberDown())
                Interlocked.CompareExchange(ref _current, (index + 1) % members.Count, index);
            else if (error.IsLoggedOut())
                members[index].Login?.Forget();
            throw;
        }
    }
}
