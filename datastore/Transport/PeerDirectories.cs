// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using Raft.Consensus;

namespace Raft.Transport;

/// <summary>
/// Records each peer's data directory ID. A member that reconnects with a different directory has lost its votes and acknowledged entries.
/// If it rejoined under the same member ID, the cluster could lose committed entries. Thread-safe.
/// </summary>
/// <remarks>
/// A member cannot reliably detect its own data loss at startup, because its peers may be slow or down. Instead, each peer checks the
/// directory ID during the handshake, before it accepts any vote or acknowledgement. Members also exchange their records, because two
/// members may never have run at the same time.
/// </remarks>
/// <param name="known">The recorded directory IDs, by member ID.</param>
/// <param name="save">Persists the directory IDs, and returns once they are durable.</param>
public sealed class PeerDirectories(IReadOnlyDictionary<ulong, ulong> known, Action<IReadOnlyDictionary<ulong, ulong>> save)
{
    private readonly Lock _saving = new();
    private volatile ImmutableDictionary<ulong, ulong> _known = known.ToImmutableDictionary();

    /// <summary>
    /// Records a member's directory ID on first contact. Returns false if a different ID is already recorded for the member.
    /// </summary>
    /// <exception cref="IOException">The record cannot be written.</exception>
    public bool TryAccept(MemberId member, ulong directoryId)
    {
        if (!_known.TryGetValue(member.Value, out var recorded))
        {
            lock (_saving)
            {
                if (!_known.TryGetValue(member.Value, out recorded))
                {
                    var updated = _known.Add(member.Value, directoryId);
                    save(updated);
                    _known = updated;
                    return true;
                }
            }
        }

        return recorded == directoryId;
    }

    /// <summary>
    /// Records the directory IDs reported by a peer. Without them, this member could not detect data loss on a member that it has never
    /// connected to.
    /// </summary>
    /// <exception cref="IOException">The record cannot be written.</exception>
    public void Learn(IEnumerable<KeyValuePair<ulong, ulong>> directories)
    {
        foreach (var (member, directoryId) in directories)
        {
            TryAccept(new(member), directoryId);
        }
    }

    /// <summary>Returns the recorded directory IDs of the given members, by member ID.</summary>
    public Dictionary<ulong, ulong> Of(IEnumerable<MemberId> members)
    {
        var known = _known;
        return members.Where(member => known.ContainsKey(member.Value)).ToDictionary(member => member.Value, member => known[member.Value]);
    }
}
