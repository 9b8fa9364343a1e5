// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Node;
using Raft.Server.Calls.Wire;
using Raft.Server.Lifecycle.Running;
using Raft.Server.Settings;

namespace Raft.Server.Calls.Pipeline;

/// <summary>
/// Cancels a stream whose client requires a leader (see <see cref="RequestMetadata.RequiresLeader"/>) when the member has had no leader
/// for three election timeouts, as in etcd, has been too sick to keep up with it, or is frozen. The client then connects elsewhere.
/// </summary>
internal sealed class LeaderMonitor : IDisposable
{
    private const int ElectionTimeouts = 3;

    private readonly Timer _timer;
    private readonly TimeSpan _timeout;
    private readonly Func<bool> _worksWithLeader;
    private readonly CancellationTokenSource _ended;
    private TimeSpan _leaderless;
    private volatile bool _hasEnded;

    private LeaderMonitor(Func<bool> worksWithLeader, TimeSpan electionTimeout, CancellationTokenSource ended)
    {
        (_worksWithLeader, _ended) = (worksWithLeader, ended);
        _timeout = ElectionTimeouts * electionTimeout;
        _timer = new Timer(_ => Check(electionTimeout), null, electionTimeout, electionTimeout);
    }

    /// <summary>Starts monitoring the leader. Returns null if the client does not require one.</summary>
    public static LeaderMonitor? Start(
        RunningMember member, ServerCallContext context, ServerOptions options, CancellationTokenSource ended) =>
        context.GetHttpContext().RequiresLeader()
            ? new(() => member.WorksWithLeader && !member.Store.Standby.IsFrozen, options.ElectionTimeout, ended)
            : null;

    /// <exception cref="RpcException">The stream was canceled because the cluster has no leader.</exception>
    public void ThrowIfEnded()
    {
        if (_hasEnded)
        {
            throw RpcErrors.Create(NodeError.NoLeader);
        }
    }

    public void Dispose() => _timer.Dispose();

    private void Check(TimeSpan interval)
    {
        _leaderless = _worksWithLeader() ? TimeSpan.Zero : _leaderless + interval;
        if (_leaderless < _timeout || _hasEnded)
        {
            return;
        }

        _hasEnded = true;
        try
        {
            _ended.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The stream has ended in the meantime.
        }
    }
}
