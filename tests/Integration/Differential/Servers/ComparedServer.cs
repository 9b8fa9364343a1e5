// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.Differential.Tests.Comparison;
using Raft.Differential.Tests.Requests;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Differential.Tests.Servers;

/// <summary>One of the two servers, with the tokens, streams and assigned IDs of the current sequence.</summary>
internal sealed class ComparedServer : IAsyncDisposable
{
    /// <summary>The response timeout, with headroom for a busy machine.</summary>
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(120);

    private readonly LocalCluster _cluster;
    private readonly GrpcChannel _channel;
    private readonly CallInvoker _invoker;
    private readonly Normalizer _normalizer = new();
    private readonly Dictionary<string, string> _tokens = [];
    private readonly WatchRecorder?[] _streams = new WatchRecorder?[WatchStep.StreamCount];
    private bool _isDisposed;

    private ComparedServer(string name, LocalCluster cluster)
    {
        Name = name;
        _cluster = cluster;
        _channel = GrpcChannel.ForAddress(
            Member.ClientUrl, new GrpcChannelOptions { MaxSendMessageSize = null, MaxReceiveMessageSize = null });
        _invoker = _channel.CreateCallInvoker();
    }

    public string Name { get; }

    /// <summary>Whether a watch stream is open.</summary>
    public bool HasStreams => _streams.Any(stream => stream is not null);

    /// <summary>The member that receives the requests, which is the last member of the cluster.</summary>
    private LocalMember Member => _cluster.Members[^1];

    public static async Task<ComparedServer> ConnectAsync(string name, Task<LocalCluster> starting)
    {
        var server = new ComparedServer(name, await starting);
        try
        {
            var status = await new Maintenance.MaintenanceClient(server._channel).StatusAsync(
                new(), deadline: DateTime.UtcNow + ResponseTimeout);
            server._normalizer.SetMember(status.Header.MemberId);
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    public void StartSequence()
    {
        _normalizer.StartSequence();
        _tokens.Clear();
    }

    /// <summary>Sends a request and returns the normalized result.</summary>
    /// <exception cref="ServerExitedException">The server has exited.</exception>
    public async Task<RpcResult> CallAsync(CallStep call, long now)
    {
        try
        {
            var request = _normalizer.Resolve(call.Request, now);
            var options = new CallOptions(MetadataOf(call.User), DateTime.UtcNow + ResponseTimeout);
            var response = request switch
            {
                LeaseKeepAliveRequest keepAlive => await KeepAliveAsync(keepAlive, options),
                RangeRequest range when call.IsStreamed && CanStream(range) => await MergePagesAsync(range, options),
                _ => await RpcTable.CallAsync(_invoker, request, options),
            };
            if (response is AuthenticateResponse authenticated) _tokens[((AuthenticateRequest)request).Name] = authenticated.Token;
            _normalizer.Hide(request, response);
            return new RpcResult(response);
        }
        catch (RpcException error)
        {
            await ThrowIfExitedAsync(error.StatusCode, call);
            return RpcResult.From(error);
        }
    }

    /// <summary>Sends a message on a stream and waits until the server has processed it.</summary>
    /// <returns>
    /// For a create request, the server's response. For other messages, a status that indicates whether the effect was observed.
    /// </returns>
    public async Task<RpcResult> WatchAsync(WatchStep step, long now)
    {
        var stream = _streams[step.Stream] ??= new WatchRecorder(new Watch.WatchClient(_invoker), MetadataOf(step.User), _normalizer);
        var request = _normalizer.Resolve(step.Request, now);
        var result = request.RequestUnionCase switch
        {
            WatchRequest.RequestUnionOneofCase.CreateRequest => await stream.CreateAsync(request.CreateRequest),
            WatchRequest.RequestUnionOneofCase.CancelRequest => ToResult(await stream.CancelAsync(request.CancelRequest.WatchId)),
            _ => ToResult(await stream.WaitForProgressAsync(now)),
        };
        if (stream.HasEnded) await ThrowIfExitedAsync(StatusCode.Unavailable, step);
        return result;

        static RpcResult ToResult(bool isObserved) =>
            isObserved ? new RpcResult(null) : new RpcResult(null, StatusCode.DeadlineExceeded, "no effect observed");
    }

    /// <summary>Waits until every watcher has received all events up to the given revision.</summary>
    /// <returns>A description of the first stream that did not catch up, or null.</returns>
    public async Task<string?> WaitForWatchersAsync(long now, bool isEnd)
    {
        for (var i = 0; i < _streams.Length; i++)
        {
            if (_streams[i] is { } stream && (isEnd || i != WatchStep.FutureStream) && !await stream.WaitForProgressAsync(now))
                return $"stream {i} is not synced with revision {now}";
        }

        return null;
    }

    /// <summary>Closes all streams and returns their events.</summary>
    public async Task<IReadOnlyList<string>> CloseStreamsAsync()
    {
        var transcript = new List<string>();
        for (var i = 0; i < _streams.Length; i++)
        {
            if (_streams[i] is not { } stream) continue;
            transcript.AddRange(stream.Transcript().Select(line => $"stream {i} {line}"));
            _streams[i] = null;
            await stream.DisposeAsync();
        }

        return transcript;
    }

    public async ValueTask DisposeAsync()
    {
        if (_isDisposed) return;
        _isDisposed = true;
        await CloseStreamsAsync();
        _channel.Dispose();
        await _cluster.DisposeAsync();
    }

    private async Task<IMessage> KeepAliveAsync(LeaseKeepAliveRequest request, CallOptions options)
    {
        using var call = new Lease.LeaseClient(_invoker).LeaseKeepAlive(options);
        return await call.RenewAsync(request) ?? throw new RpcException(new Status(StatusCode.OK, "the stream ended"));
    }

    /// <summary>etcd streams since 3.7, and only unfiltered lists in key order. Otherwise, its Range is the reference.</summary>
    private bool CanStream(RangeRequest request) => _cluster.Program.Path != EtcdRelease.Server || (EtcdRelease.IsAtLeast(3, 7)
        && request is { SortTarget: RangeRequest.Types.SortTarget.Key, SortOrder: not RangeRequest.Types.SortOrder.Descend }
        && request is { MinModRevision: 0, MaxModRevision: 0, MinCreateRevision: 0, MaxCreateRevision: 0 });

    private async Task<IMessage> MergePagesAsync(RangeRequest request, CallOptions options)
    {
        using var call = new KV.KVClient(_invoker).RangeStream(request, options);
        var merged = new RangeResponse();
        await foreach (var page in call.ResponseStream.ReadAllAsync()) merged.MergeFrom(page.RangeResponse);
        return merged;
    }

    /// <summary>Announces the version of etcd's own Go client, which decides the code with which a learner refuses a call.</summary>
    private Metadata MetadataOf(string? user)
    {
        var metadata = new Metadata { { "client-api-version", EtcdRelease.Version.ToString(fieldCount: 2) } };
        if (user == AuthRequests.UnknownToken) metadata.Add("token", "unknown.7");
        else if (user is not null && _tokens.TryGetValue(user, out var token)) metadata.Add("token", token);
        return metadata;
    }

    private async Task ThrowIfExitedAsync(StatusCode code, SequenceStep step)
    {
        if (code is not (StatusCode.Unavailable or StatusCode.Internal or StatusCode.Cancelled or StatusCode.Unknown)) return;
        // The connection drops shortly before the process is reported as exited, so wait briefly.
        using var pause = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        for (var i = 0; i < 10 && Member.IsRunning; i++) await pause.WaitForNextTickAsync();
        if (!Member.IsRunning) throw new ServerExitedException(Name, $"exited after {step}:\n{Member.Process!.RecentOutput}");
    }
}

/// <summary>Thrown when a server has exited. The message contains its last output.</summary>
internal sealed class ServerExitedException(string server, string message) : Exception(message)
{
    /// <summary>See <see cref="ComparedServer.Name"/>.</summary>
    public string Server { get; } = server;
}
