// SPDX-License-Identifier: Apache-2.0

namespace Raft.Consensus.State;

/// <summary>
/// Tracks a leader's linearizable reads, both those waiting for the next ReadIndex round and those whose round is in flight.
/// </summary>
internal sealed class ReadQueue
{
    private readonly Queue<ReadRound> _rounds = new();
    private List<ulong> _pending = [];

    /// <summary>Contexts of the reads that do not belong to a round yet.</summary>
    public IReadOnlyList<ulong> Pending => _pending;

    public int RoundsInFlight => _rounds.Count;

    /// <summary>The contexts of all reads, oldest first.</summary>
    public IEnumerable<ulong> All => _rounds.SelectMany(static round => round.Reads).Concat(_pending);

    public void Add(ulong context) => _pending.Add(context);

    /// <summary>Starts a round for all pending reads.</summary>
    public void StartRound(ulong number, LogIndex readIndex)
    {
        _rounds.Enqueue(new ReadRound(number, readIndex, _pending));
        _pending = [];
    }

    public void ClearPending() => _pending.Clear();

    /// <summary>Removes the oldest round if its number is at most <paramref name="confirmed"/>.</summary>
    public bool TryComplete(ulong confirmed, out ReadRound round)
    {
        if (_rounds.TryPeek(out round) && round.Number <= confirmed)
        {
            _rounds.Dequeue();
            return true;
        }

        return false;
    }
}

/// <param name="Number">The round number, unique on this member.</param>
/// <param name="ReadIndex">The commit index when the round started (Raft thesis, §6.4, step 2).</param>
/// <param name="Reads">Contexts of the reads that share the round.</param>
internal readonly record struct ReadRound(ulong Number, LogIndex ReadIndex, IReadOnlyList<ulong> Reads);
