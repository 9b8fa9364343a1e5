// SPDX-License-Identifier: Apache-2.0

using Raft.Node;
using Raft.Serving;

namespace Raft.Server.Upkeep;

/// <summary>Reports to the token table that its member is up to date: from a read barrier on, until the member loses its leader.</summary>
internal sealed class TokenClock(TokenTable tokens, Func<bool> hasLeader, Func<Task> readBarrier)
{
    private bool _isCurrent;

    public async Task UpdateAsync(CancellationToken stop)
    {
        _isCurrent &= hasLeader();
        try
        {
            if (!_isCurrent)
            {
                await readBarrier().WaitAsync(stop);
            }

            _isCurrent = true;
            tokens.MarkCurrent();
        }
        catch (RequestRejectedException)
        {
            // The member has no leader, or is still catching up.
        }
    }
}
