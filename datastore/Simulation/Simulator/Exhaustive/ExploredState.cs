// SPDX-License-Identifier: Apache-2.0

namespace Raft.Simulation.Exhaustive;

/// <summary>One event: an input for the member at a position.</summary>
/// <param name="Detail">See <see cref="MemberInput.PassTo"/>.</param>
/// <param name="IsDuplicate">Whether a copy of the message stays in the network.</param>
internal readonly record struct ExploredEvent(MemberInput Input, byte Position, byte Detail = 0, bool IsDuplicate = false);

/// <summary>A state of the cluster, and the shortest way to it.</summary>
/// <param name="Pending">The sorted IDs of the messages in flight, and of the faults and requests that the bounds still allow.</param>
internal sealed record ExploredState(MemberNode[] Members, HistoryNode History, int[] Pending, ExploredState? Parent, ExploredEvent Event)
{
    /// <summary>The previous state that differs only in <see cref="Pending"/>.</summary>
    public ExploredState? Similar { get; init; }

    public IEnumerable<ExploredEvent> Path => Parent is null ? [] : Parent.Path.Append(Event);

    /// <summary>Whether all the given inputs are pending here too. The others can be lost, so this state has all their futures.</summary>
    public bool Covers(ReadOnlySpan<int> pending)
    {
        var matched = 0;
        foreach (var input in Pending)
        {
            if (matched == pending.Length || input > pending[matched])
                break;
            if (input == pending[matched])
                matched++;
        }

        return matched == pending.Length;
    }
}
