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
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    public ClusterClient Members => members;

    public static CallOptions Options(CancellationToken stop) => ClusterClient.Options.WithCancellationToken(stop);

    public Task<StandbyStatus> ReadAsync(CancellationToken stop) => members.CallAsync(
        member => new Standby.StandbyClient(member).StatusAsync(new(), deadline: DateTime.UtcNow + ReadTimeout, cancellationToken: stop));

    /// <param name="basis">The status on which the change is based.</param>
    public Task<StandbyStatus> ChangeAsync(StandbyStatus basis, StandbyChange change, CancellationToken stop)
    {
        change.ClusterId = basis.Header.ClusterId;
        return members.CallAsync(member => new Standby.StandbyClient(member).ChangeAsync(change, Options(stop)));
    }

    /// <summary>Moves the attempt in <paramref name="basis"/> to a phase.</summary>
    public Task<StandbyStatus> EnterAsync(StandbyStatus basis, Phase phase, CancellationToken stop, long revision = 0) =>
        ChangeAsync(basis, new() { Phase = new() { Attempt = basis.State.Attempt, Phase = phase, Revision = revision } }, stop);

    public Task<StandbyStatus> AbandonAsync(StandbyStatus basis, string reason, CancellationToken stop) =>
        ChangeAsync(basis, new() { Phase = new() { Attempt = basis.State.Attempt, Phase = Phase.Following, Reason = reason } }, stop);

    /// <summary>Waits out a restart or an election, so that the caller keeps its watch, which a compaction could end.</summary>
    public async Task<StandbyStatus> ApplyAsync(StandbyStatus basis, SourceChanges changes, CancellationToken stop)
    {
        while (true)
        {
            try
            {
                return await ChangeAsync(basis, new() { Changes = changes }, stop);
            }
            catch (RpcException error) when (error.IsTemporary())
            {
                await Task.Delay(RetryDelay, stop);
            }
            catch (RpcException error) when (error.StatusCode is StatusCode.ResourceExhausted or StatusCode.InvalidArgument)
            {
                var settings = error.IsNoSpace() ? "the size of its volumes, or --quota-backend-bytes"
                    : error.IsTooLarge() ? "its memory (--memory-limit, or spec.resources)"
                    : "--max-request-bytes or --max-key-bytes to the values of the source";
                throw new StallException($"the standby rejects the next revision: {error.Status.Detail}. In the standby, raise {settings}");
            }
        }
    }

    /// <summary>Reads at a revision, because a standby rejects linearizable reads.</summary>
    public Task<RangeResponse> RangeAsync(RangeRequest request, CancellationToken stop) =>
        members.CallAsync(member => new KV.KVClient(member).RangeAsync(request, Options(stop)));

    public void Dispose() => members.Dispose();
}
