// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Applying;
using Raft.Node.Inputs;
using Raft.Node.Ports;
using Raft.Node.Requests;
using Raft.Protocol.V1;

namespace Raft.Node.Leases;

/// <summary>
/// Lets leases keep ageing across a planned leadership transfer. Otherwise, regular updates would renew an abandoned lease forever.
/// </summary>
/// <remarks>
/// The successor starts each lease with its full TTL, as after any election. The previous leader then sends the time that each one had
/// left. It has stepped down by then, so only a later leader can have renewed a lease since; see <see cref="LeaseRules.IsAgeCurrent"/>.
/// A late or lost message only makes leases last longer.
/// </remarks>
internal sealed class LeaseHandover(IForwarder forwarder, Inbox inbox, ReadBarrier reads, LeaseExpiry expiry, Applier applier)
{
    /// <summary>About 256 KiB.</summary>
    private const int LeasesPerRequestMax = 20_000;

    /// <summary>Sends the ages of the leases to the new leader. Call it in the event loop. The task never fails.</summary>
    public async Task SendAsync(MemberId successor)
    {
        if (expiry.IsRunning)
            return;

        var (term, applied) = (expiry.LastTerm.Value, applier.Record.Last.Index.Value);
        try
        {
            foreach (var leases in expiry.ListRemaining().Chunk(LeasesPerRequestMax))
            {
                var ages = new LeaseAges { Term = term, AppliedIndex = applied };
                ages.Ids.AddRange(leases.Select(static lease => lease.Id));
                ages.RemainingMs.AddRange(leases.Select(static lease => lease.RemainingMs));
                await forwarder.ForwardAsync(successor, new() { LeaseAges = ages }, CancellationToken.None).ConfigureAwait(false);
            }
        }
        catch (Exception error) when (error is ForwardingException or RequestRejectedException)
        {
            // The remaining leases keep their full TTL.
        }
    }

    /// <summary>Handles the ages on the new leader. Thread-safe.</summary>
    public async Task<ForwardResponse> ReceiveAsync(LeaseAges ages)
    {
        // Lease expiry starts once this member has applied an entry of its own term.
        await reads.WaitAsync(isFromPeer: false).ConfigureAwait(false);
        return await inbox.CallAsync<ForwardResponse>(call =>
        {
            if (expiry.IsRunning)
                expiry.Adopt(ages);
            call.Complete(new());
        }).ConfigureAwait(false);
    }
}
