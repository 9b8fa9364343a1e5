// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using Grpc.Core;
using Raft.Operator.Extensions.Caching;
using Raft.Protocol.V1;

namespace Raft.Operator.Effects.Members;

/// <summary>
/// Keeps a status stream open to each cluster's leader, and raises an event when the cluster state may have changed. The operator then
/// queries all members of that cluster.
/// </summary>
/// <remarks>
/// With 1,000 clusters, one stream per member would exceed the operator's memory limit. Watching the leader is sufficient: follower
/// failures appear in the pod status, and the leader reports the alarms and ailments of all members. Only a learner's progress appears in
/// neither, so the stream goes to the learner while there is one.
/// </remarks>
internal sealed class LeaderWatches(TimeProvider time) : IDisposable
{
    /// <summary>How long a stream may be silent before it is considered broken. Members send a message at least every 10 seconds.</summary>
    private static readonly TimeSpan SilenceTimeout = TimeSpan.FromSeconds(20);

    /// <summary>Delay before a stream failure is reported. The delay prevents a busy loop if streams keep failing immediately.</summary>
    private static readonly TimeSpan FailureDelay = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<ObjectKey, Watch> _watches = new();

    private sealed class Watch(MemberClient member)
    {
        public MemberClient Member => member;

        public CancellationTokenSource Stop { get; } = new();
    }

    /// <summary>Raised when the state of a cluster may have changed.</summary>
    public event Action<ObjectKey>? Changed;

    /// <summary>Returns the connection that carries the cluster's status stream, or null if no stream is open.</summary>
    public MemberClient? FindConnection(ObjectKey cluster) => _watches.GetValueOrDefault(cluster)?.Member;

    /// <summary>Opens a status stream to the given member, unless one is already open.</summary>
    public void Start(ObjectKey cluster, MemberClient member)
    {
        if (_watches.TryGetValue(cluster, out var existing) && existing.Member == member)
            return;
        Stop(cluster);
        var watch = new Watch(member);
        if (_watches.TryAdd(cluster, watch))
            _ = RunAsync(cluster, watch);
    }

    public void Stop(ObjectKey cluster)
    {
        if (_watches.TryRemove(cluster, out var watch))
            watch.Stop.Cancel();
    }

    public void Dispose()
    {
        foreach (var cluster in _watches.Keys)
            Stop(cluster);
    }

    private async Task RunAsync(ObjectKey cluster, Watch watch)
    {
        try
        {
            using var stream = watch.Member.Status.Watch(new WatchStatusRequest(), cancellationToken: watch.Stop.Token);
            WatchStatusResponse? previous = null;
            while (await stream.ResponseStream.MoveNext(CancellationToken.None).WaitAsync(SilenceTimeout, time).ConfigureAwait(false))
            {
                var current = stream.ResponseStream.Current;

                // The state may have changed since the observation.
                if (previous is null ? current.Leader != current.Identity.MemberId : HasChanged(previous, current))
                    Changed?.Invoke(cluster);
                previous = current;
            }
        }
        catch (Exception error) when (error is RpcException or TimeoutException or ObjectDisposedException or HttpRequestException or IOException)
        {
            // Ignore the error; the next observation determines whether the member is reachable.
        }

        if (watch.Stop.IsCancellationRequested)
            return;
        await Task.Delay(FailureDelay, time).ConfigureAwait(false);
        if (_watches.TryRemove(KeyValuePair.Create(cluster, watch)))
            Changed?.Invoke(cluster);
    }

    private static bool HasChanged(WatchStatusResponse previous, WatchStatusResponse current) =>
        previous.Leader != current.Leader || previous.Term != current.Term || !previous.Identity.Equals(current.Identity)
        || !previous.Alarms.Equals(current.Alarms) || !previous.Ailments.Equals(current.Ailments)
        || previous.AreVolumesFull != current.AreVolumesFull || previous.Standby?.Summary != current.Standby?.Summary
        || previous.IsReady != current.IsReady || previous.QuotaCompactionUnixMinutes != current.QuotaCompactionUnixMinutes;
}
