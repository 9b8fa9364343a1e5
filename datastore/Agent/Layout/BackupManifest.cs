// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Protocol.V1;

namespace Raft.Agent.Layout;

/// <summary>Describes a complete full backup. A backup without a manifest is incomplete and is never restored.</summary>
internal sealed record BackupManifest : StoredDocument
{
    /// <summary>The schedule whose retention policy applies, or null if retention must not delete the backup.</summary>
    public required string? Schedule { get; init; }

    /// <summary>The backup contains every write that was acknowledged before this time.</summary>
    public required DateTimeOffset StartedAt { get; init; }

    public required DateTimeOffset CompletedAt { get; init; }

    public required string SoftwareVersion { get; init; }

    public required ulong Term { get; init; }

    public required ulong LogIndex { get; init; }

    public required long Revision { get; init; }

    /// <summary>The replicated clock, which is the time of the newest command in the backup.</summary>
    public required DateTimeOffset Clock { get; init; }

    public required BackupData Data { get; init; }

    /// <summary>The hashes of the source member, followed by those of a second member if one was available.</summary>
    public required IReadOnlyList<ReportedHashes> Hashes { get; init; }

    /// <summary>The IDs of the members' data directories, by member ID. Null or empty before release 0.9.0.</summary>
    public IReadOnlyDictionary<ulong, ulong>? Directories { get; init; }

    /// <summary>The timestamp of the last log entry, or 0 if it has none. Null if the entry could not be read.</summary>
    public long? LastEntryUnixMs { get; init; }

    /// <summary>Null if release 0.9.0 or an earlier one has formed the cluster.</summary>
    public HistoryDescription? History { get; init; }

    /// <inheritdoc cref="BackupRepository.Site"/>
    public string? Site { get; init; }
}

/// <param name="Name">Name of the data object, relative to the manifest.</param>
/// <param name="Bytes">Size of the snapshot before compression.</param>
/// <param name="Sha256">Checksum of the snapshot before compression.</param>
/// <param name="KeyId">The key that encrypts the object, or null if it is not encrypted.</param>
internal sealed record BackupData(string Name, long Bytes, string Sha256, long StoredBytes, string? KeyId);

/// <summary>The <see cref="StateHashes"/> that a member computed from its own store.</summary>
internal sealed record ReportedHashes(string Member, long Revision, long CompactRevision, uint HashKv, long Keys, byte[] StateHash)
{
    public static ReportedHashes From(string member, StateHashes hashes) =>
        new(member, hashes.Revision, hashes.CompactRevision, hashes.HashKv, hashes.Keys, hashes.StateHash.ToByteArray());

    public StateHashes ToMessage() => new()
    {
        Revision = Revision,
        CompactRevision = CompactRevision,
        HashKv = HashKv,
        Keys = Keys,
        StateHash = ByteString.CopyFrom(StateHash),
    };
}
