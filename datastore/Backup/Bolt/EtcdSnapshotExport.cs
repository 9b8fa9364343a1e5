// SPDX-License-Identifier: Apache-2.0

using System.Text;
using Google.Protobuf;
using Raft.KeyValue;
using Raft.KeyValue.Auth;
using Raft.Node;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.Backup.Bolt.EtcdSchema;

namespace Raft.Backup.Bolt;

/// <summary>
/// Converts a view of the store to an etcd snapshot: a bbolt file, followed by its SHA-256 checksum. The snapshot contains the keys with
/// their history, the leases, users, roles, quotas and voters. etcd's format cannot represent client sessions.
/// </summary>
public static class EtcdSnapshotExport
{
    private const int ChunkBytes = 256 * 1024;
    private const long SortBytesMax = 32 * 1024 * 1024;

    private static readonly Comparer<BoltElement> ByKey =
        Comparer<BoltElement>.Create(static (left, right) => left.Key.Span.SequenceCompareTo(right.Key.Span));

    /// <summary>Returns the chunks of <see cref="ReadBatches"/>, and their checksum. Each is valid until the next one is read.</summary>
    public static IEnumerable<SnapshotResponse> ReadChunks(StoreView view, Action onRead)
    {
        using var checksum = new SnapshotChecksum();
        foreach (var chunk in ReadBatches(view, onRead).SelectMany(static batch => batch))
        {
            checksum.Add(chunk);
            yield return chunk;
        }

        yield return checksum.Complete();
    }

    /// <summary>
    /// Returns the snapshot without its <see cref="SnapshotChecksum"/>, in batches of chunks. The enumeration blocks on the disk, and scans
    /// all keys and the history before the first batch.
    /// </summary>
    /// <param name="onRead">Called for each scanned record. It can pause the export, or throw to cancel it.</param>
    /// <returns>The batches. Each stays valid while the next one is read, but no longer.</returns>
    public static IEnumerable<List<SnapshotResponse>> ReadBatches(StoreView view, Action onRead)
    {
        var writer = new BoltWriter(GetBuckets(view, onRead));
        var remaining = writer.LengthBytes;
        foreach (var part in writer.Encode())
        {
            List<SnapshotResponse> batch = [];
            for (var offset = 0; offset < part.Length; offset += ChunkBytes)
            {
                var chunk = part.Slice(offset, Math.Min(ChunkBytes, part.Length - offset));
                remaining -= chunk.Length;
                batch.Add(new() { Blob = UnsafeByteOperations.UnsafeWrap(chunk), RemainingBytes = (ulong)remaining });
            }

            yield return batch;
        }
    }

    private static BoltBucket[] GetBuckets(StoreView view, Action onRead) =>
    [
        GetVersions(view, onRead),
        new(MetaBucket, GetCompaction(view.CompactedRevision)),

        // etcd's format cannot record a revocation in progress. Such a lease gets the shortest TTL, so that it expires after the restore.
        new(LeaseBucket, view.Leases().Select(static lease => new BoltElement(
            EncodeNumber(lease.Id), new BackendLease { Id = lease.Id, Ttl = lease.IsRevoking ? 1 : lease.TtlSeconds }.ToByteArray()))),
        new(AuthBucket, GetAuthVersion(view.Auth)),
        new(UserBucket, SortByName(view.Auth.Users, name => ToBackend(view.Auth.FindUser(name)!))),
        new(RoleBucket, SortByName(
            view.Auth.Roles, name => new RoleRecord { Name = name, Permissions = { view.Auth.PermissionsOf(name)! } })),
        new(MemberBucket, InitialState.ReadVoters(view).Select(EtcdMembers.Encode).Order(ByKey)),
        .. ClusterBuckets.Select(static name => new BoltBucket(name, [])),
        .. GetQuotas([.. view.Quotas()]),
    ];

    private static BoltBucket GetVersions(StoreView view, Action onRead)
    {
        var (puts, tombstones, pairBytes) = view.MeasureVersions(onRead);
        var bytes = ((puts + tombstones) * (BoltPage.ElementBytes + RevisionBytes)) + tombstones + pairBytes;
        var key = new byte[RevisionBytes + 1];
        var entries = view.Versions(SortBytesMax, onRead).Select(version =>
            new BoltElement(EncodeRevision(version.Revision, version.Sub, version.IsTombstone, key), version.Pair));
        return new(KeyBucket, entries, new(puts + tombstones, bytes, key.Length));
    }

    /// <summary>The quotas are numbered, because a key cannot be empty, whereas a prefix can.</summary>
    private static BoltBucket[] GetQuotas(QuotaStatus[] quotas) => quotas is []
        ? []
        : [new(QuotaBucket, quotas.Select(static (status, index) => new BoltElement(EncodeNumber(index), status.Quota.ToByteArray())))];

    private static BoltElement[] GetCompaction(long revision) => revision < 0
        ? []
        : [new(FinishedCompaction.ToArray(), EncodeRevision(revision)), new(ScheduledCompaction.ToArray(), EncodeRevision(revision))];

    private static BoltElement[] GetAuthVersion(AuthState auth) =>
    [
        new(AuthEnabled.ToArray(), new[] { Convert.ToByte(auth.IsEnabled) }),
        new(AuthRevision.ToArray(), EncodeNumber((long)auth.Revision)),
    ];

    private static BackendUser ToBackend(UserRecord user) =>
        new() { Name = user.Name, Password = user.PasswordHash, Roles = { user.Roles }, Options = new() { NoPassword = user.NoPassword } };

    /// <summary>Sorts records by the UTF-8 bytes of their names. This order differs from the ordinal order of .NET strings.</summary>
    private static IEnumerable<BoltElement> SortByName(IEnumerable<string> names, Func<string, IMessage> getRecord) =>
        names.Select(name => new BoltElement(Encoding.UTF8.GetBytes(name), getRecord(name).ToByteArray())).Order(ByKey);
}
