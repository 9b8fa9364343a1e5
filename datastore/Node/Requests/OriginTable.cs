// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Protocol.V1;

namespace Raft.Node.Requests;

/// <summary>
/// The forwarded commands that this member can recognize in the log. The log shows their outcome even if the leader's response is lost.
/// Reporting such a loss to the client would make some client libraries resend a write that has taken effect.
/// </summary>
internal sealed class OriginTable
{
    private readonly Dictionary<CommandOrigin, PendingProposal> _proposals = [];

    /// <summary>Proposals that the leader has answered, but whose local result is wanted too. They can no longer be lost.</summary>
    public Dictionary<CommandOrigin, PendingProposal> Answered { get; } = [];

    public void Add(PendingProposal proposal) => _proposals.Add(proposal.Origin!, proposal);

    public bool Contains(CommandOrigin? origin) => origin is not null && _proposals.ContainsKey(origin);

    public void Remove(CommandOrigin? origin)
    {
        if (origin is not null)
            _proposals.Remove(origin);
    }

    /// <summary>Returns the proposal of a command that is being applied, or null if this member has not forwarded it.</summary>
    public PendingProposal? Find(CommandOrigin? origin)
    {
        if (origin is null)
            return null;
        if (!_proposals.TryGetValue(origin, out var proposal))
            return Answered.GetValueOrDefault(origin);
        if (!proposal.AwaitsLeader)
            _proposals.Remove(origin);
        return proposal;
    }

    /// <summary>
    /// Ends all attempts of earlier terms, after an entry of the given term has been applied. Terms never decrease along the log, so a
    /// command that has not been applied by now never will be.
    /// </summary>
    /// <returns>The proposals that have had no effect, and are safe to send again.</returns>
    public List<PendingProposal> TakeLost(Term applied) =>
        [.. End(origin => origin.Term < applied.Value).Where(static proposal => !proposal.IsCompleted)];

    /// <summary>Stops tracking all commands, because a snapshot may contain them.</summary>
    public void Clear() => End(static _ => true);

    public void RemoveCompleted()
    {
        foreach (var (origin, proposal) in _proposals)
        {
            if (proposal.IsCompleted)
                _proposals.Remove(origin);
        }
    }

    private List<PendingProposal> End(Func<CommandOrigin, bool> isOver)
    {
        var ended = _proposals.Where(entry => isOver(entry.Key)).Select(static entry => entry.Value).ToList();
        foreach (var proposal in ended)
        {
            _proposals.Remove(proposal.Origin!);
            proposal.AwaitsLeader = false;
            if (proposal.LocalResult is { } result)
                proposal.Complete(result);
        }

        return ended;
    }
}
