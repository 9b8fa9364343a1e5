// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Raft.KeyValue;
using Raft.KeyValue.Auth;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.Backup.Bolt.EtcdSchema;

namespace Raft.Backup.Bolt;

/// <summary>
/// Converts a view of the store to an etcd snapshot: a bbolt file, followed by its SHA-256 checksum. The snapshot contains the keys with
/// their history, the leases, users, roles and quotas. etcd's format cannot represent client sessions.
/// </summary>
public static class EtcdSnapshotExport
{
    private const int ChunkBytes = 32 * 1024;
    private const long SortBytesMax = 32 * 1024 * 1024;

    private static readonly Comparer<BoltElement> ByKey =
        Comparer<BoltElement>.Create(static (left, right) => left.Key.Span.SequenceCompareTo(right.Key.Span));

    /// <summary>
    /// Returns the snapshot in chunks. The enumeration blocks on the disk, and reads all keys and the history before the first chunk. As
    /// in etcd, the checksum is a separate chunk that <c>remaining_bytes</c> does not count.
    /// </summary>
    /// <param name="onRead">Called for each scanned record. It can pause the export, or throw to cancel it.</param>
    public static IEnumerable<SnapshotResponse> ReadChunks(StoreView view, Action onRead)
    {
        var writer = new BoltWriter(GetBuckets(view, onRead));
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var (chunk, filled, remaining) = (new byte[ChunkBytes], 0, writer.LengthBytes);
        foreach (var pages in writer.EncodePages())
        {
            hash.AppendData(pages);
            for (var offset = 0; offset < pages.Length; offset += BoltPage.Bytes)
            {
                Array.Copy(pages, offset, chunk, filled, BoltPage.Bytes);
                (filled, remaining) = (filled + BoltPage.Bytes, remaining - BoltPage.Bytes);
                if (filled == ChunkBytes || remaining == 0)
                {
                    var blob = UnsafeByteOperations.UnsafeWrap(chunk.AsMemory(0, filled));
                    yield return new() { Blob = blob, RemainingBytes = (ulong)remaining };
                    (chunk, filled) = (GC.AllocateUninitializedArray<byte>(ChunkBytes), 0);
                }
            }
        }

        if (remaining != 0)
            throw new InvalidOperationException("The view changed between the two passes of the snapshot.");
        yield return new() { Blob = ByteString.CopyFrom(hash.GetHashAndReset()) };
    }

    private static BoltBucket[] GetBuckets(StoreView view, Action onRead) =>
    [
        new(KeyBucket, GetVersions(view, isOutline: false, onRead), GetVersions(view, isOutline: true, onRead)),
        new(MetaBucket, GetCompaction(view.CompactedRevision)),

        // etcd's format cannot record a revocation in progress. Such a lease gets the shortest TTL, so that it expires after the restore.
        new(LeaseBucket, view.Leases().Select(static lease => new BoltElement(
            EncodeNumber(lease.Id), new BackendLease { Id = lease.Id, Ttl = lease.IsRevoking ? 1 : lease.TtlSeconds }.ToByteArray()))),
        new(AuthBucket, GetAuthVersion(view.Auth)),
        new(UserBucket, SortByName(view.Auth.Users, name => ToBackend(view.Auth.FindUser(name)!))),
        new(RoleBucket, SortByName(
            view.Auth.Roles, name => new RoleRecord { Name = name, Permissions = { view.Auth.PermissionsOf(name)! } })),
        .. ClusterBuckets.Select(static name => new BoltBucket(name, [])),
        .. GetQuotas([.. view.Quotas()]),
    ];

    private static IEnumerable<BoltElement> GetVersions(StoreView view, bool isOutline, Action onRead) =>
        view.Versions(SortBytesMax, onRead, isOutline).Select(static version =>
            new BoltElement(EncodeRevision(version.Revision, version.Sub, version.IsTombstone), version.Pair));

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
