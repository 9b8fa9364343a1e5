// SPDX-License-Identifier: Apache-2.0

namespace Raft.Consensus;

/// <summary>The fault of a member that still answers heartbeats. The numeric values are part of the peer protocol.</summary>
public enum Ailment : byte
{
    None = 0,

    /// <summary>The member's store is damaged. Its log and its vote are intact.</summary>
    DamagedStore = 1,

    /// <summary>Writes to the member's log do not complete.</summary>
    StalledDisk = 2,

    /// <summary>The member does not apply entries that others have applied.</summary>
    StalledStore = 3,

    /// <summary>The member's log writes take much longer than a commit. It still serves.</summary>
    SlowDisk = 4,

    /// <summary>As the leader, the member recently reached a quorum with its heartbeats, but not with its entries or responses.</summary>
    CannotReplicate = 5,

    /// <summary>The member hears the leader's heartbeats, but the committed entries do not arrive.</summary>
    MissingEntries = 6,

    /// <summary>The member hears the leader's heartbeats, but gets no responses to the requests that it forwards.</summary>
    LeaderUnreachable = 7,

    /// <summary>The member is far behind, but a snapshot or the entries are arriving. This needs no remedy.</summary>
    CatchingUp = 8,

    /// <summary>The log has moved on faster than the member after a snapshot. Only the leader knows this, so no heartbeat has it.</summary>
    TooSlow = 9,
}

public static class Ailments
{
    /// <summary>Whether the member itself is known to be the cause. Otherwise, the leader may be.</summary>
    public static bool IsOwn(this Ailment ailment) =>
        ailment is not (Ailment.None or Ailment.MissingEntries or Ailment.LeaderUnreachable or Ailment.CatchingUp);

    public static bool PreventsServing(this Ailment ailment) =>
        ailment is not (Ailment.None or Ailment.SlowDisk or Ailment.CannotReplicate);
}
