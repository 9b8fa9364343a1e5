// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using Google.Protobuf;
using Grpc.Core;
using k8s;
using Raft.EndToEnd.Tests.Environment;
using Raft.Protocol.Etcd;

namespace Raft.EndToEnd.Tests.Workload;

/// <summary>
/// An application that knows only the client Service. It writes, watches, renews a lease and keeps opening connections. It repeats no
/// call, and records each failure, except for a stream that ends with Unavailable.
/// </summary>
internal sealed class ServiceClient : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);
    private static readonly ByteString WrittenKey = ByteString.CopyFromUtf8("written");
    private static readonly ByteString LeasedKey = ByteString.CopyFromUtf8("leased");

    private readonly string _dnsName;
    private readonly ClientIdentity _identity;
    private readonly (string Address, int Port) _nodePort;
    private readonly MemberConnection _connection;
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<string> _failures = new();
    private Task[] _activities = [];
    private long _written;
    private long _watched;

    private ServiceClient(string dnsName, ClientIdentity identity, (string Address, int Port) nodePort)
    {
        (_dnsName, _identity, _nodePort) = (dnsName, identity, nodePort);
        _connection = Connect();
    }

    public IReadOnlyCollection<string> Failures => _failures;

    /// <summary>Starts the application. The Service needs a node port, because only the nodes have routes to its own address.</summary>
    public static async Task<ServiceClient> StartAsync(KubernetesAccess kubernetes, string ns, string cluster)
    {
        var api = kubernetes.Client.CoreV1;
        var service = await api.ReadNamespacedServiceAsync($"{cluster}-client", ns);
        var secret = await api.ReadNamespacedSecretAsync($"{cluster}-client-tls", ns);
        var node = (await api.ListNodeAsync()).Items[0].Status.Addresses.First(address => address.Type == "InternalIP");
        var client = new ServiceClient(
            $"{cluster}-client.{ns}.svc", ClientIdentity.From(secret), (node.Address, service.Spec.Ports[0].NodePort!.Value));
        await client.StartAsync();
        return client;
    }

    /// <summary>Waits until further writes have succeeded, and the watch has received them. Then checks the lease.</summary>
    public async Task VerifyAsync()
    {
        var goal = Volatile.Read(ref _written) + 20;
        await Until.TrueAsync("the watch receives new writes", () => Volatile.Read(ref _watched) >= goal);
        Assert.Single((await _connection.KeyValue.RangeAsync(new() { Key = LeasedKey }, WithDeadline())).Kvs);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_activities).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _connection.Dispose();
        _stop.Dispose();
    }

    private async Task StartAsync()
    {
        await Until.NoProblemAsync("the node port", TimeSpan.FromMinutes(1), async _ =>
        {
            await ReadOnNewConnectionAsync();
            return null;
        });
        _failures.Clear();

        var lease = await _connection.Leases.LeaseGrantAsync(new() { TTL = 10 }, WithDeadline());
        var put = await _connection.KeyValue.PutAsync(new() { Key = LeasedKey, Lease = lease.ID }, WithDeadline());
        _written = _watched = put.Header.Revision;
        _activities =
        [
            RepeatAsync("put", WriteAsync),
            RepeatAsync("read on a new connection", ReadOnNewConnectionAsync),
            RepeatAsync("watch", () => AllowUnavailableAsync(WatchAsync())),
            RepeatAsync("lease", () => AllowUnavailableAsync(RenewAsync(lease.ID))),
        ];
    }

    private async Task RepeatAsync(string name, Func<Task> activity)
    {
        using var timer = new PeriodicTimer(Pause);
        while (await timer.WaitForNextTickAsync(_stop.Token))
        {
            try
            {
                await activity();
            }
            catch (Exception error) when (!_stop.IsCancellationRequested)
            {
                Record(name, error);
            }
        }
    }

    private static async Task AllowUnavailableAsync(Task stream)
    {
        try
        {
            await stream;
            Assert.Fail("the stream has ended without an error");
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.Unavailable)
        {
            // The member is stopping.
        }
    }

    private async Task WriteAsync()
    {
        var put = await _connection.KeyValue.PutAsync(new() { Key = WrittenKey }, WithDeadline());
        Volatile.Write(ref _written, put.Header.Revision);
    }

    private async Task ReadOnNewConnectionAsync()
    {
        using var connection = Connect();
        await connection.KeyValue.RangeAsync(new() { Key = WrittenKey }, WithDeadline());
    }

    private async Task WatchAsync()
    {
        using var call = _connection.Watches.Watch(cancellationToken: _stop.Token);
        await call.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = WrittenKey, StartRevision = _watched + 1 } });
        while (await call.ResponseStream.MoveNext().WaitAsync(Timeout))
        {
            // Each revision changes this key.
            foreach (var change in call.ResponseStream.Current.Events)
                Assert.Equal(Interlocked.Exchange(ref _watched, change.Kv.ModRevision) + 1, change.Kv.ModRevision);
        }
    }

    private async Task RenewAsync(long lease)
    {
        using var call = _connection.Leases.LeaseKeepAlive(cancellationToken: _stop.Token);

        // Only the responses have the server's status. Sending on an ended stream fails with a local error, which ends that loop.
        _ = SendRenewalsAsync(call.RequestStream, lease);
        while (await call.ResponseStream.MoveNext().WaitAsync(Timeout))
            Assert.True(call.ResponseStream.Current.TTL > 0, "the lease has expired");
    }

    private async Task SendRenewalsAsync(IClientStreamWriter<LeaseKeepAliveRequest> requests, long lease)
    {
        using var timer = new PeriodicTimer(10 * Pause);
        do
            await requests.WriteAsync(new LeaseKeepAliveRequest { ID = lease });
        while (await timer.WaitForNextTickAsync(_stop.Token));
    }

    private MemberConnection Connect() =>
        new("the Service", _dnsName, _identity, new SocketsHttpHandler { UseProxy = false, ConnectCallback = (_, _) => DialAsync() });

    /// <summary>Records its own failures, because the library can hide them by connecting again.</summary>
    private async ValueTask<Stream> DialAsync()
    {
        using var limit = new CancellationTokenSource(Timeout);
        try
        {
            return await PodDialer.ConnectAsync(_nodePort.Address, _nodePort.Port, limit.Token);
        }
        catch (Exception error)
        {
            Record("connect", error);
            throw;
        }
    }

    private void Record(string activity, Exception error) => _failures.Enqueue($"{DateTime.UtcNow:O} {activity}: {error.Message}");

    private CallOptions WithDeadline() => new(deadline: DateTime.UtcNow + Timeout, cancellationToken: _stop.Token);
}
