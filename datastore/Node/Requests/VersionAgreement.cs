// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.KeyValue;
using Raft.KeyValue.Requests;
using Raft.Node.Membership;
using Raft.Node.Ports;
using Raft.Protocol.V1;

namespace Raft.Node.Requests;

/// <summary>Raises the cluster version once every member accepts a higher one. Thread-safe.</summary>
/// <remarks>
/// The leader asks the members each time instead of recording their versions, because a member can be rolled back while it is down.
/// </remarks>
/// <param name="getRecorded">Returns the version in the store, which is below the oldest one after a migration.</param>
internal sealed class VersionAgreement(
    NodeOptions options, IForwarder peers, MembershipView membership, ReadBarrier reads, Proposals proposals, Func<uint> getRecorded)
{
    /// <summary>The highest cluster version that this member accepts.</summary>
    public uint Accepted => options.HoldsClusterVersion ? Current : options.VersionRules.Supported;

    private uint Current => Math.Max(getRecorded(), Protocol.ClusterVersion.Oldest);

    /// <inheritdoc cref="Node.RaiseClusterVersionAsync"/>
    public async Task<uint> RaiseAsync(CancellationToken cancellation)
    {
        if (Accepted <= getRecorded())
            return Current;

        var (agreed, members) = await AgreeAsync(cancellation).ConfigureAwait(false);
        if (agreed > getRecorded())
            await proposals.ProposeVersionAsync(agreed, members).ConfigureAwait(false);
        return Current;
    }

    /// <summary>Whether a command needs a higher version, which the leader may be about to set, as in a new cluster.</summary>
    public bool MayAwaitRaise(Command command) =>
        options.RaisesClusterVersion && Accepted > Current && !options.VersionRules.CanPropose(command, Current);

    /// <summary>Lets a command wait for its version if all members accept that. Otherwise, the command is rejected at once.</summary>
    public async Task<CommandResult> ProposeAfterRaiseAsync(Command command, WriteCost? cost, ICaller? caller)
    {
        var (agreed, _) = await AgreeAsync(CancellationToken.None).ConfigureAwait(false);
        var awaitsVersion = options.VersionRules.CanPropose(command, agreed);
        return await proposals.ProposeAsync(command, cost, caller, awaitsVersion).ConfigureAwait(false);
    }

    private async Task<(uint Version, List<MemberId> Members)> AgreeAsync(CancellationToken cancellation)
    {
        await reads.WaitAsync(isFromPeer: false).ConfigureAwait(false); // this member may not have applied all membership changes yet
        var members = membership.Members.Select(member => new MemberId(member.ID)).ToList();
        var accepted = new List<uint>();
        foreach (var member in members)
            accepted.Add(member == options.Consensus.Id ? Accepted : await AskAsync(member, cancellation).ConfigureAwait(false));

        return (options.VersionRules.Agree(accepted), members);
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
            return Current; // the member is down
        }
    }
}
