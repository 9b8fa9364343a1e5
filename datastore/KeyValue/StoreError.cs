// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace Raft.KeyValue;

/// <summary>
/// The category of a rejection. Each value has the name and number of the gRPC status code that the server returns. The numbers are
/// persisted in stored session responses.
/// </summary>
[SuppressMessage("Design", "CA1008", Justification = "In gRPC, 0 is OK, which is not an error.")]
public enum StoreErrorKind
{
    /// <summary>An error to which etcd assigns no specific status code.</summary>
    Unknown = 2,

    /// <summary>The request is invalid, regardless of the state.</summary>
    InvalidArgument = 3,

    /// <summary>The requested object does not exist.</summary>
    NotFound = 5,

    /// <summary>The request has already been executed, but its response was not stored.</summary>
    AlreadyExists = 6,

    PermissionDenied = 7,

    /// <summary>A limit has been reached.</summary>
    ResourceExhausted = 8,

    /// <summary>The current state does not permit the request.</summary>
    FailedPrecondition = 9,

    /// <summary>The requested revision is compacted or in the future, or the sequence number has already been acknowledged.</summary>
    OutOfRange = 11,

    /// <summary>The request has had no effect, and the client should retry it.</summary>
    Unavailable = 14,

    /// <summary>The data differs between members.</summary>
    DataLoss = 15,

    /// <summary>The token is invalid.</summary>
    Unauthenticated = 16,
}

/// <summary>The reason for rejecting a request. Rejections are expected results, so they are returned rather than thrown.</summary>
/// <param name="Kind">The category, which determines the gRPC status code.</param>
/// <param name="Message">The error message. If etcd has the same error, the text is identical, because clients depend on it.</param>
public sealed record StoreError(StoreErrorKind Kind, string Message)
{
    public static readonly StoreError KeyNotProvided = Invalid("key is not provided");

    /// <summary>
    /// A put sets ignore_value or ignore_lease for a key that does not exist, or a transaction contains an empty operation.
    /// </summary>
    public static readonly StoreError KeyNotFound = Invalid("key not found");

    /// <summary>A put has both ignore_value and a value.</summary>
    public static readonly StoreError ValueProvided = Invalid("value is provided");

    /// <summary>A put has both ignore_lease and a lease.</summary>
    public static readonly StoreError LeaseProvided = Invalid("lease is provided");

    /// <summary>A transaction has too many operations.</summary>
    public static readonly StoreError TooManyOperations = Invalid("too many operations in txn request");

    /// <summary>A transaction would write a key twice.</summary>
    public static readonly StoreError DuplicateKey = Invalid("duplicate key given in txn request");

    /// <summary>The sort order or the sort target is undefined.</summary>
    public static readonly StoreError InvalidSortOption = Invalid("invalid sort option");

    /// <summary>The request exceeds the size limit.</summary>
    public static readonly StoreError RequestTooLarge = Invalid("request is too large");

    /// <summary>The key of a put exceeds the size limit.</summary>
    public static readonly StoreError KeyTooLarge =
        new(StoreErrorKind.InvalidArgument, OwnPrefix + "key is too large: use a shorter key, or raise --max-key-bytes");

    public static readonly StoreError RevisionTooLarge = Invalid("the revision must be at most 2^61");

    public static readonly StoreError WrittenBeforeRaise = new(
        StoreErrorKind.FailedPrecondition, OwnPrefix + "the revision was not raised, because a client has just written; check again");

    public static readonly StoreError Compacted = OutOfRange("mvcc: required revision has been compacted");

    /// <summary>The requested revision is greater than the current revision.</summary>
    public static readonly StoreError FutureRevision = OutOfRange("mvcc: required revision is a future revision");

    public static readonly StoreError LeaseNotFound = new(StoreErrorKind.NotFound, Prefix + "requested lease not found");

    /// <summary>The requested lease ID is in use.</summary>
    public static readonly StoreError LeaseExists = new(StoreErrorKind.FailedPrecondition, Prefix + "lease already exists");

    /// <summary>The TTL exceeds etcd's maximum.</summary>
    public static readonly StoreError LeaseTtlTooLarge = OutOfRange("too large lease TTL");

    /// <summary>The NOSPACE alarm is active.</summary>
    public static readonly StoreError NoSpace = new(StoreErrorKind.ResourceExhausted, Prefix + "mvcc: database space exceeded");

    /// <summary>The CORRUPT alarm is active.</summary>
    public static readonly StoreError CorruptCluster = new(StoreErrorKind.DataLoss, Prefix + "corrupt cluster");

    public static readonly StoreError WrongDowngradeVersion = Invalid("wrong downgrade target version format");

    /// <summary>The downgrade target is not a supported earlier version.</summary>
    public static readonly StoreError InvalidDowngradeTarget = Invalid("invalid downgrade target version");

    /// <summary>A downgrade is already enabled.</summary>
    public static readonly StoreError DowngradeInProgress =
        new(StoreErrorKind.FailedPrecondition, Prefix + "cluster has a downgrade job in progress");

    public static readonly StoreError NoDowngrade = new(StoreErrorKind.FailedPrecondition, Prefix + "no inflight downgrade job");

    /// <summary>The session does not exist. This attempt had no effect, but an earlier attempt may have been applied.</summary>
    public static readonly StoreError SessionNotFound =
        new(StoreErrorKind.NotFound, OwnPrefix + "session not found: it has expired, was closed or never existed");

    /// <summary>The client has acknowledged the response, so the response has been deleted. This attempt had no effect.</summary>
    public static readonly StoreError SequenceAcknowledged =
        new(StoreErrorKind.OutOfRange, OwnPrefix + "the response for this sequence number has been acknowledged and deleted");

    public static readonly StoreError InvalidStamp = new(
        StoreErrorKind.InvalidArgument, OwnPrefix + "session and sequence must not be 0, and acknowledged must be less than sequence");

    /// <summary>The sequence number has already been used for a request of a different type.</summary>
    public static readonly StoreError SequenceReused =
        new(StoreErrorKind.InvalidArgument, OwnPrefix + "the sequence number has already been used for a different request");

    /// <summary>The requested session TTL is negative.</summary>
    public static readonly StoreError InvalidTtl = new(StoreErrorKind.InvalidArgument, OwnPrefix + "ttl_ms must not be negative");

    /// <summary>The limit on open sessions has been reached.</summary>
    public static readonly StoreError TooManySessions =
        new(StoreErrorKind.ResourceExhausted, OwnPrefix + "too many open sessions: close unused sessions or wait until they expire");

    /// <summary>The per-session or total limit on stored responses has been reached. This attempt had no effect.</summary>
    public static readonly StoreError TooManyResponses = new(
        StoreErrorKind.ResourceExhausted, OwnPrefix + "too many stored responses: acknowledge received responses and retry");

    public static readonly StoreError TooManyScans = new(
        StoreErrorKind.ResourceExhausted,
        OwnPrefix + "too many ranges in the transaction overlap: merge them, split the transaction, or raise --max-txn-ops");

    private const string OwnPrefix = "raftserver: ";

    private const string Prefix = "etcdserver: ";

    /// <summary>The request was executed at the given revision or earlier, but its response was too large to be stored.</summary>
    public static StoreError ResponseTooLarge(long revision) => new(
        StoreErrorKind.AlreadyExists,
        string.Create(
            CultureInfo.InvariantCulture,
            $"{OwnPrefix}the request was executed by revision {revision}, but its response was too large to be stored"));

    /// <summary>A write accesses more live keys than the administrator allows.</summary>
    public static StoreError TooManyKeys(int max) => new(
        StoreErrorKind.ResourceExhausted,
        string.Create(
            CultureInfo.InvariantCulture,
            $"{OwnPrefix}the request would read or delete more than {max} keys; use smaller ranges, or raise --max-request-keys"));

    /// <summary>The data that a write replaces, deletes or returns does not fit into memory.</summary>
    public static StoreError WriteTooLarge(long bytesMax) => new(
        StoreErrorKind.ResourceExhausted,
        string.Create(
            CultureInfo.InvariantCulture,
            $"{OwnPrefix}the write would need more than {bytesMax >> 20} MiB of memory; "
            + $"use smaller ranges or transactions, omit prev_kv, or give all members more memory"));

    private static StoreError Invalid(string text) => new(StoreErrorKind.InvalidArgument, Prefix + text);

    private static StoreError OutOfRange(string text) => new(StoreErrorKind.OutOfRange, Prefix + text);

    public static StoreError DeleteTooLarge(long bytesMax) => new(
        StoreErrorKind.ResourceExhausted,
        $"raftserver: the volumes can hold the history of only {bytesMax >> 20} MiB of deleted data; delete smaller ranges, and "
        + "compact after each");
}
