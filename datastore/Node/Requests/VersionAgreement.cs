// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Membership;
using Raft.Node.Ports;
using Raft.Protocol.V1;

namespace Raft.Node.Requests;

/// <summary>Raises the cluster version once every member accepts a higher one. Thread-safe.</summary>
/// <remarks>
/// The leader asks the members each time instead of recording their versions, because a member can be rolled back while it is down.
/// </remarks>
internal sealed class VersionAgreement(
    NodeOptions options, IForwarder peers, MembershipView membership, ReadBarrier reads, Proposals proposals, Func<uint> getVersion)
{
    /// <summary>The highest cluster version that this member accepts.</summary>
    public uint Accepted => options.HoldsClusterVersion ? getVersion() : options.VersionRules.Supported;

    /// <inheritdoc cref="Node.RaiseClusterVersionAsync"/>
    public async Task<uint> RaiseAsync(CancellationToken cancellation)
    {
        if (Accepted <= getVersion())
            return getVersion();

        await reads.WaitAsync(isFromPeer: false).ConfigureAwait(false); // a new leader may not have applied all membership changes yet
        var members = membership.Members.Select(member => new MemberId(member.ID)).ToList();
        var accepted = new List<uint>();
        foreach (var member in members)
            accepted.Add(member == options.Consensus.Id ? Accepted : await AskAsync(member, cancellation).ConfigureAwait(false));

        var agreed = options.VersionRules.Agree(accepted);
        if (agreed > getVersion())
            await proposals.ProposeVersionAsync(agreed, members).ConfigureAwait(false);
        return getVersion();
    }

    private async Task<uint> AskAsync(MemberId member, CancellationToken cancellation)
    {
        try
        {
            var request = new ForwardRequest { AcceptedVersion = new() };
            return (await peers.ForwardAsync(member, request, cancellation).ConfigureAwait(false)).AcceptedVersion;
        }
        catch (Exception error) when (error is ForwardingException or RequestRejectedException)
        {
            return getVersion(); // the member is down, or too old to know the request
        }
    }
}
