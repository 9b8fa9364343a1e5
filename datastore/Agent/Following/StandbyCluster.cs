// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Client;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.Protocol.V1.StandbyState.Types;

namespace Raft.Agent.Following;

/// <summary>The calls to a standby. All of them are safe to repeat. Thread-safe.</summary>
internal sealed class StandbyCluster(ClusterClient members) : IDisposable
{
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(5);

    public ClusterClient Members => members;

    public static CallOptions Options(CancellationToken stop) => ClusterClient.Options.WithCancellationToken(stop);

    /// <summary>Returns the time until the timeout of the attempt, or zero.</summary>
    public static TimeSpan GetTimeLeft(StandbyStatus status) =>
        TimeSpan.FromMilliseconds(Math.Clamp(status.State.PhaseUnixMs + status.State.TimeoutMs - status.NowUnixMs, 0, int.MaxValue));

    public Task<StandbyStatus> ReadAsync(CancellationToken stop) => members.RaceAsync(member => new Standby.StandbyClient(member)
        .StatusAsync(new(), deadline: DateTime.UtcNow + ReadTimeout, cancellationToken: stop).ResponseAsync);

    /// <param name="basis">The status on which the change is based.</param>
    public Task<StandbyStatus> ChangeAsync(StandbyStatus basis, StandbyChange change, CancellationToken stop)
    {
        change.ClusterId = basis.Header.ClusterId;
        return members.CallAsync(member => new Standby.StandbyClient(member).ChangeAsync(change, Options(stop)));
    }

    /// <summary>Moves the attempt in <paramref name="basis"/> to a phase.</summary>
    public Task<StandbyStatus> EnterAsync(StandbyStatus basis, Phase phase, CancellationToken stop, long revision = 0) =>
        ChangeAsync(basis, new() { Phase = new() { Attempt = basis.State.Attempt, Phase = phase, Revision = revision } }, stop);

    public Task<StandbyStatus> AbandonAsync(StandbyStatus basis, string reason, CancellationToken stop, bool isTimeout = false)
    {
        var change = new PhaseChange { Attempt = basis.State.Attempt, Phase = Phase.Following, Reason = reason, IsTimeout = isTimeout };
        return ChangeAsync(basis, new() { Phase = change }, stop);
    }

    public async Task<StandbyStatus> ApplyAsync(StandbyStatus basis, SourceChanges changes, CancellationToken stop)
    {
        try
        {
            return await ChangeAsync(basis, new() { Changes = changes }, stop);
        }
        catch (RpcException error) when (
            error.StatusCode is StatusCode.ResourceExhausted or StatusCode.InvalidArgument && !error.IsTemporary() && !error.IsDenied())
        {
            var remedy = error.IsNoSpace() ? "the size of its volumes, or --quota-backend-bytes, and then run 'etcdctl alarm disarm' there"
                : error.IsTooLarge() ? "its memory (--memory-limit, or spec.resources)"
                : "--max-request-bytes or --max-key-bytes to the values of the source";
            throw new StallException($"the standby rejects the next revision: {error.Status.Detail}. In the standby, raise {remedy}");
        }
    }

    /// <summary>Reads at a revision, because a standby rejects linearizable reads.</summary>
    public Task<RangeResponse> RangeAsync(RangeRequest request, CancellationToken stop) =>
        members.CallAsync(member => new KV.KVClient(member).RangeAsync(request, Options(stop)));

    public void Dispose() => members.Dispose();
}
