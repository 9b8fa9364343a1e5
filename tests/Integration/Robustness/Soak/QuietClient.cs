// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;
using Raft.Robustness.Tests.Testbed;

namespace Raft.Robustness.Tests.Soak;

/// <summary>A bystander with one lease and one watch. It must keep the lease, and see each version of its key once.</summary>
internal sealed class QuietClient(TestbedMember member, SoakCounts counts)
{
    private const int LeaseSeconds = 10;

    private static readonly ByteString Key = ByteString.CopyFromUtf8("/quiet");

    private long _seenVersion;
    private long _seenRevision;
    private volatile string? _problem;

    /// <summary>Returns a task with the problems, which completes at the first one or after the token is canceled.</summary>
    public async Task<Task<string[]>> StartAsync(CancellationToken stop)
    {
        var channel = member.Connect();
        var lease = await new Lease.LeaseClient(channel).LeaseGrantAsync(new() { TTL = LeaseSeconds }, cancellationToken: stop);
        _seenRevision = lease.Header.Revision;
        return RunAsync(channel, lease.ID, stop);
    }

    private async Task<string[]> RunAsync(GrpcChannel channel, long lease, CancellationToken stop)
    {
        using var owned = channel;
        using var writing = CancellationTokenSource.CreateLinkedTokenSource(stop);
        using var watching = new CancellationTokenSource();
        var kv = new KV.KVClient(channel);
        var follow = counts.RepeatAsync(TimeSpan.FromMilliseconds(200), () => FollowAsync(channel, watching.Token), watching.Token);
        await Task.WhenAll(
            counts.RepeatAsync(TimeSpan.FromSeconds(LeaseSeconds / 3), RenewAsync, writing.Token),
            counts.RepeatAsync(TimeSpan.FromMilliseconds(500), PutAsync, writing.Token));
        try
        {
            var last = await kv.RangeAsync(new() { Key = Key }, new CallOptions(deadline: SoakCounts.Deadline));
            var stored = last.Kvs.SingleOrDefault()?.Version;
            _problem ??= stored is null ? "the quiet client has lost its key" : null;
            await Until.TrueAsync("the quiet client has seen all events", () => _problem is not null || _seenVersion >= stored);
        }
        catch (RpcException error)
        {
            _problem ??= $"the quiet client cannot read its key: {error.Status.Detail}";
        }
        await watching.CancelAsync();
        await follow;
        return _problem is { } problem ? [problem] : [];

        Task PutAsync() => _problem is not null
            ? writing.CancelAsync()
            : kv.PutAsync(new() { Key = Key, Lease = lease }, deadline: SoakCounts.Deadline, cancellationToken: stop).ResponseAsync;

        async Task RenewAsync()
        {
            var deadline = DateTime.UtcNow.AddSeconds(LeaseSeconds / 2);
            using var call = new Lease.LeaseClient(channel).LeaseKeepAlive(new CallOptions(deadline: deadline));
            await call.RequestStream.WriteAsync(new() { ID = lease }, CancellationToken.None);
            if (await call.ResponseStream.MoveNext(CancellationToken.None) && call.ResponseStream.Current.TTL <= 0)
                _problem ??= "the quiet client has lost its lease";
        }
    }

    private async Task FollowAsync(GrpcChannel channel, CancellationToken stop)
    {
        counts.Add("streams of the quiet client");
        using var call = new Watch.WatchClient(channel).Watch(cancellationToken: stop);
        await call.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Key, StartRevision = _seenRevision + 1 } }, stop);
        await foreach (var response in call.ResponseStream.ReadAllAsync(stop))
        {
            _problem ??= response.Canceled ? $"the quiet client's watch was canceled: {response}" : null;
            foreach (var change in response.Events)
            {
                _problem ??= change.Kv.Version == _seenVersion + 1 ? null : $"the quiet client got {change} after version {_seenVersion}";
                (_seenVersion, _seenRevision) = (change.Kv.Version, change.Kv.ModRevision);
                counts.Add("events of the quiet client");
            }
        }
    }
}
