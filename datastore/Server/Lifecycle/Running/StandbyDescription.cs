// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.V1;

namespace Raft.Server.Lifecycle.Running;

/// <summary>Reads the state of a standby or a frozen source, with the revision at which it holds.</summary>
internal static class StandbyDescription
{
    public static StandbyStatus DescribeStandby(this RunningMember member, TimeProvider time)
    {
        using var view = member.Store.OpenView();
        return new()
        {
            Header = new()
            {
                ClusterId = member.Identity.ClusterId,
                MemberId = member.Identity.MemberId,
                Revision = view.Revision,
                RaftTerm = member.Node.Status.Consensus.Term.Value,
            },
            State = view.Standby,
            NowUnixMs = time.GetUtcNow().ToUnixTimeMilliseconds(),
            CompactedRevision = view.CompactedRevision,
            ClusterVersion = member.Node.ClusterVersion,
            HistoryId = member.History?.Id ?? 0,
        };
    }
}
