// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using k8s;
using k8s.Models;
using Raft.EndToEnd.Tests.Environment;
using Raft.Protocol.Etcd;

namespace Raft.EndToEnd.Tests.Scenarios.Recovery;

/// <summary>
/// A RaftUser's client with a writer, and a cache that lists and then watches. It reads its Secret once. Like etcd's libraries, it logs in
/// again after an error, resumes its watch where it was, and lists again only if the watch is canceled.
/// </summary>
internal sealed class RelistingApplication : IAsyncDisposable
{
    private const string Namespace = EndToEndEnvironment.Namespace;

    private static readonly ByteString Start = ByteString.CopyFromUtf8("app/"), End = ByteString.CopyFromUtf8("app0");

    private readonly KubernetesAccess _kubernetes;
    private readonly V1Secret _secret;
    private readonly CancellationTokenSource _stop = new();
    private readonly Stopwatch _sinceWrite = new();
    private readonly Task _running;
    private long _revision;
    private int _lists;

    public RelistingApplication(KubernetesAccess kubernetes, V1Secret secret)
    {
        (_kubernetes, _secret) = (kubernetes, secret);
        _running = Task.WhenAll(Task.Run(() => RepeatAsync(WriteAsync)), Task.Run(() => RepeatAsync(WatchAsync)));
    }

    /// <summary>The acknowledged keys, with the IDs of the clusters that have acknowledged them.</summary>
    public ConcurrentQueue<(string Key, ulong Cluster)> Acknowledged { get; } = [];

    public ConcurrentDictionary<string, bool> Cache { get; private set; } = [];

    public int Lists => Volatile.Read(ref _lists);

    public TimeSpan LongestPause { get; set; }

    public static async Task<Metadata> LogInAsync(MemberConnection member, V1Secret secret)
    {
        var (name, password) = (Encoding.UTF8.GetString(secret.Data["username"]), Encoding.UTF8.GetString(secret.Data["password"]));
        var login = await member.Auth.AuthenticateAsync(new() { Name = name, Password = password }, deadline: Deadline());
        return [new("token", login.Token)];
    }

    /// <summary>Waits until a later write has reached the cache.</summary>
    public Task WaitUntilCurrentAsync(TimeSpan timeout)
    {
        var earlier = Acknowledged.Count;
        return Until.TrueAsync("a write reaches the cache", timeout, () =>
            Task.FromResult(Acknowledged.Skip(earlier).Any(write => Cache.ContainsKey(write.Key))));
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        _stop.Dispose();
    }

    private static DateTime Deadline() => DateTime.UtcNow.AddSeconds(2);

    private async Task RepeatAsync(Func<MemberConnection, Metadata, Task> activity)
    {
        for (var attempt = 0; !_stop.IsCancellationRequested; attempt++)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(200));
            var pods = await _kubernetes.Client.CoreV1.ListNamespacedPodAsync(Namespace, labelSelector: "raft.io/cluster=sample");
            var ready = pods.Items.Where(pod => pod.Status.ContainerStatuses?.All(one => one.Ready) == true).ToList();
            if (ready.Count == 0)
                continue;

            using var member = new MemberConnection(
                ready[attempt % ready.Count], $"sample-client.{Namespace}.svc", ClientIdentity.From(_secret), _kubernetes.Dialer);
            await Record.ExceptionAsync(async () => await activity(member, await LogInAsync(member, _secret)));
        }
    }

    private async Task WriteAsync(MemberConnection member, Metadata login)
    {
        while (!_stop.IsCancellationRequested)
        {
            var key = $"app/written/{Guid.NewGuid()}";
            var put = await member.KeyValue.PutAsync(new() { Key = ByteString.CopyFromUtf8(key) }, login, Deadline());
            Acknowledged.Enqueue((key, put.Header.ClusterId));
            LongestPause = new[] { LongestPause, _sinceWrite.Elapsed }.Max();
            _sinceWrite.Restart();
            await Task.Delay(TimeSpan.FromMilliseconds(20));
        }
    }

    private async Task WatchAsync(MemberConnection member, Metadata login)
    {
        if (_revision == 0)
        {
            var listed = await member.KeyValue.RangeAsync(new() { Key = Start, RangeEnd = End }, login, Deadline());
            Cache = new(listed.Kvs.ToDictionary(pair => pair.Key.ToStringUtf8(), _ => true));
            _revision = listed.Header.Revision;
            Interlocked.Increment(ref _lists);
        }

        using var call = member.Watches.Watch(login, cancellationToken: _stop.Token);
        await call.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Start, RangeEnd = End, StartRevision = _revision + 1 } });
        await foreach (var response in call.ResponseStream.ReadAllAsync())
        {
            if (response.Canceled)
            {
                _revision = response.CompactRevision > 0 ? 0 : _revision;
                return;
            }

            foreach (var change in response.Events)
                Apply(change);
        }
    }

    private void Apply(Event change)
    {
        _revision = change.Kv.ModRevision;
        if (change.Type == Event.Types.EventType.Put)
            Cache[change.Kv.Key.ToStringUtf8()] = true;
        else
            Cache.TryRemove(change.Kv.Key.ToStringUtf8(), out _);
    }
}
