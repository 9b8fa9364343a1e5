// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;

namespace Raft.Server.Upkeep;

/// <summary>Logs leader changes and warns when this member loses its leader.</summary>
internal sealed class LeadershipLog(ILogger logger)
{
    private MemberId _leader = MemberId.None;
    private Term _term = Term.Zero;

    public void Update(MemberId leader, Term term)
    {
        // Log only changes. In particular, do not warn at startup, before the first leader is known.
        if (leader == _leader && (leader == MemberId.None || term == _term))
        {
            return;
        }

        (_leader, _term) = (leader, term);
        if (leader == MemberId.None)
        {
            logger.LeaderLost(term.Value);
        }
        else
        {
            logger.LeaderElected(leader.ToString(), term.Value);
        }
    }
}
