// SPDX-License-Identifier: Apache-2.0

using Raft.Storage;

namespace Raft.Server.Upkeep.Space;

/// <summary>Everything that the <see cref="SpacePolicy"/> decides from. Sizes are in bytes.</summary>
/// <param name="StoreBytes">The size of the store, including its garbage. Like the sizes of its parts, it is uncompressed.</param>
internal sealed record SpaceFacts(Volume Volume, long QuotaBytes, long StoreBytes)
{
    /// <summary>The disk space that compression saves.</summary>
    public long SavedBytes { get; init; }

    public long DiskBytes => StoreBytes - SavedBytes;

    /// <summary>An estimate of the store's size without garbage. Null until the store has been scanned after a start.</summary>
    public long? InUseBytes { get; init; }

    /// <summary>The history that a quota compaction could remove. Null without <c>--quota-compaction</c>.</summary>
    public long? RemovableBytes { get; init; }

    /// <summary>The records that have become obsolete since the last complete rewrite. Merges may have removed them.</summary>
    public long ObsoleteBytes { get; init; }

    public long UnflushedBytes { get; init; }

    /// <summary>The size of the files that wait for a merge.</summary>
    public long UnmergedBytes { get; init; }

    public long SpareLogBytes { get; init; }

    /// <summary>Whether the previous plan has chosen small files.</summary>
    public bool UsesSmallFiles { get; init; }

    /// <inheritdoc cref="Storage.Ordered.RocksStore.HasOversizedFiles"/>
    public bool HasOversizedFiles { get; init; }

    /// <inheritdoc cref="Storage.Ordered.RocksStore.HasManySmallFiles"/>
    public bool HasManySmallFiles { get; init; }

    /// <summary>Whether any member has raised the NOSPACE alarm.</summary>
    public bool HasAlarm { get; init; }

    /// <summary>Whether the history has been compacted since the last rewrite started.</summary>
    public bool HasNewCompaction { get; init; }

    /// <summary>Whether this member is a follower that has not applied the entries of which it knew in the previous round.</summary>
    public bool IsBehind { get; init; }

    /// <summary>Whether this member is a follower, and the previous plan has found that it is catching up.</summary>
    public bool WasCatchingUp { get; init; }

    /// <summary>Whether compacted revisions have not been removed yet.</summary>
    public bool HasCompactionWork { get; init; }

    public bool IsRewriting { get; init; }

    public PastRewrite? LastRewrite { get; init; }
}

/// <param name="Age">The time since its end.</param>
/// <param name="Misses">The number of rewrites in a row that have failed, or left garbage or unsuitable files.</param>
internal readonly record struct PastRewrite(TimeSpan Age, TimeSpan Duration, int Misses = 0, bool HasFailed = false);
