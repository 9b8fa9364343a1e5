// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue;
using Raft.KeyValue.History;
using Raft.KeyValue.Leases;
using Raft.KeyValue.Ports;
using Raft.Node;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.Backup.Bolt.EtcdSchema;

namespace Raft.Backup.Bolt;

/// <summary>Imports the keys with their history, the leases, users and roles from an untrusted etcd snapshot.</summary>
public static class EtcdSnapshotImport
{
    /// <summary>The maximum size of a lease, user or role. A decoded record needs many times more memory than its encoding.</summary>
    private const int RecordBytesMax = 1024 * 1024;

    /// <summary>Far more members than a cluster has.</summary>
    private const int MembersMax = 64;

    /// <param name="start">The first bytes of a file; at least 20.</param>
    public static bool IsEtcdSnapshot(ReadOnlySpan<byte> start) => BoltMeta.HasMagic(start);

    /// <summary>Fills an empty store, from which <see cref="InitialState"/> can then create a cluster.</summary>
    /// <param name="file">A seekable stream. The caller verifies the trailing SHA-256 checksum.</param>
    /// <exception cref="InvalidDataException">The file is invalid. The store must be discarded.</exception>
    public static void Run(Stream file, IOrderedStore store, CancellationToken cancellationToken)
    {
        var reader = new BoltReader(file, cancellationToken);
        var compacted = ReadCompactedRevision(reader);
        var import = new StoreImport(store, compacted);
        foreach (var entry in ReadBucket(reader, KeyBucket))
        {
            // 'etcdutl snapshot restore --bump-revision' records the new revision as an empty entry, and compacts the store there.
            var (revision, sub, isTombstone) = DecodeRevision(entry.Key.Span);
            if (!entry.Value.IsEmpty || revision > compacted)
                import.Add(new KeyVersion(revision, sub, isTombstone, entry.Value));
        }

        foreach (var lease in ReadRecords(reader, LeaseBucket, BackendLease.Parser))
            import.Add(new GrantedLease(lease.Id, lease.Ttl));
        foreach (var user in ReadRecords(reader, UserBucket, BackendUser.Parser))
            import.Add(ToRecord(user));
        foreach (var role in ReadRecords(reader, RoleBucket, RoleRecord.Parser))
            import.Add(new RoleRecord { Name = role.Name, Permissions = { role.Permissions.Where(CoversKeys) } });
        foreach (var quota in reader.FindBucket(QuotaBucket) is null ? [] : ReadRecords(reader, QuotaBucket, Quota.Parser))
            import.Add(quota);

        import.Complete(
            isAuthEnabled: Find(reader, AuthBucket, AuthEnabled) is not (null or [0]),
            authRevision: Find(reader, AuthBucket, AuthRevision) is { } number ? (ulong)DecodeNumber(number) : 0);
        InitialState.MarkImported(store, ReadVoters(reader));
    }

    private static IEnumerable<Member> ReadVoters(BoltReader reader) => (reader.FindBucket(MemberBucket) ?? [])
        .Take(MembersMax)
        .Where(static element => element.Value.Length <= RecordBytesMax)
        .Select(EtcdMembers.Decode)
        .Where(static member => !member.IsLearner)
        .DistinctBy(static member => member.ID);

    /// <remarks>Treats an unfinished compaction as complete, because etcd may already have deleted some of the versions.</remarks>
    private static long ReadCompactedRevision(BoltReader reader)
    {
        return Math.Max(Read(FinishedCompaction), Read(ScheduledCompaction));

        long Read(ReadOnlySpan<byte> key) => Find(reader, MetaBucket, key) is { } value ? DecodeRevision(value).Main : -1;
    }

    private static UserRecord ToRecord(BackendUser user) => new()
    {
        Name = user.Name,
        PasswordHash = user.Password,
        Roles = { user.Roles.Distinct().Order(StringComparer.Ordinal) },
        NoPassword = user.Options?.NoPassword ?? false,
    };

    /// <summary>Whether the range is non-empty. Older versions of etcd accept ranges that end before they start.</summary>
    private static bool CoversKeys(Permission permission) =>
        permission.RangeEnd is [] or [0] || permission.Key.Span.SequenceCompareTo(permission.RangeEnd.Span) < 0;

    private static IEnumerable<BoltElement> ReadBucket(BoltReader reader, string name) =>
        reader.FindBucket(name) ?? throw new InvalidDataException($"The bucket '{name}' is missing; this is not an etcd v3 database.");

    private static byte[]? Find(BoltReader reader, string bucket, ReadOnlySpan<byte> key)
    {
        foreach (var entry in ReadBucket(reader, bucket))
        {
            if (entry.Key.Span.SequenceEqual(key))
                return entry.Value.ToArray();
        }

        return null;
    }

    private static IEnumerable<T> ReadRecords<T>(BoltReader reader, string bucket, MessageParser<T> parser)
        where T : IMessage<T> => ReadBucket(reader, bucket).Select(entry =>
        {
            if (entry.Value.Length > RecordBytesMax)
                throw new InvalidDataException($"A record in the bucket '{bucket}' is larger than {RecordBytesMax} bytes.");
            try
            {
                return parser.WithDiscardUnknownFields(true).ParseFrom(entry.Value.Span);
            }
            catch (InvalidProtocolBufferException error)
            {
                throw new InvalidDataException($"A record in the bucket '{bucket}' is damaged: {error.Message}", error);
            }
        });
}
