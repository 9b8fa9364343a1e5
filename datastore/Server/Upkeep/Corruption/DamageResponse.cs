// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Protocol.V1;
using Raft.Storage;
using Raft.Storage.Ordered;
using Raft.Transport;

namespace Raft.Server.Upkeep.Corruption;

/// <summary>
/// Takes a member with a damaged store out of the cluster, so that it gets replaced. The member stays while the cluster needs its vote.
/// It raises no alarm, because an alarm would stop the writes of the intact members too.
/// </summary>
/// <param name="stop">Stops the member with an error.</param>
internal sealed class DamageResponse(
    Node.Node node, StoreDamage damage, PeerTransport transport, Action<Exception> stop, TimeProvider time, ILogger logger)
{
    private const int ChecksPerMessage = 60;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    public async Task RunAsync(CancellationToken cancellation)
    {
        var cause = await damage.Found.WaitAsync(cancellation);
        node.ReportDamage();
        for (var check = 0; check == 0 || !await OthersFormQuorumAsync(cancellation); check++)
        {
            if (check % ChecksPerMessage == 0)
            {
                logger.StoreDamaged(cause);
            }

            await Task.Delay(CheckInterval, time, cancellation);
        }

        stop(new DataDirectoryException(
            DataDirectoryProblem.Corrupt, $"The store is damaged, and the other members have a quorum without this one: {cause}."));
    }

    /// <summary>Whether another member leads, and a quorum of other voters is intact and can serve a linearizable read.</summary>
    private async Task<bool> OthersFormQuorumAsync(CancellationToken cancellation)
    {
        // No revision is in this range, so the peers hash nothing. A damaged peer refuses, so two of them never rely on each other.
        var request = new StateHashRequest { Revision = 0, CompactRevision = long.MaxValue, Linearizable = true };
        var status = node.Status.Consensus;
        var responses = await Task.WhenAll(status.Configuration.Voters
            .Where(voter => voter != status.Id)
            .Select(voter => transport.StateHashAsync(voter, request, 5 * CheckInterval, cancellation)));
        return node.Status.Consensus.Role != Role.Leader
            && responses.Count(static result => result.Response is { Linearizable: true }) >= status.Configuration.Quorum;
    }
}
