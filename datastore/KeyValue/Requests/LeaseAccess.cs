// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Auth;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Leases;
using Raft.KeyValue.Reading;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.KeyValue.Requests;

/// <summary>
/// Checks that the caller can write to all keys that are attached to the leases of a request. As in etcd, this permission is required to
/// revoke a lease, to renew it, or to attach a key to it.
/// </summary>
/// <remarks>
/// The check runs on the event loop, and a lease can have millions of keys. It therefore reads one key per permitted range and skips the
/// rest of the range. It also visits the leases in key order with one cursor, so that it iterates over each deleted entry only once.
/// </remarks>
internal static class LeaseAccess
{
    /// <summary>Maximum number of keys that the check reads for one request. A long key counts as several keys.</summary>
    public const int KeysMax = 10_000;

    private const int BytesPerKey = 512;

    /// <summary>Checks the leases of all puts in both branches of a transaction. Returns the error, or null.</summary>
    public static StoreError? Check(AuthState auth, AuthIdentity? identity, IStateReader reader, TxnRequest request) =>
        auth.CheckRoot(identity) is null
            ? null
            : Check(auth, identity, reader, [.. GetLeases(request).Distinct().OrderBy(static lease => (ulong)lease)]);

    /// <summary>Checks a renewal, whose caller may have logged in long ago. Returns the error, or null.</summary>
    public static StoreError? CheckRenewal(AuthState auth, AuthIdentity renewer, IStateReader reader, long lease)
    {
        if (renewer.User.Length == 0)
            return AuthError.UserEmpty;
        if (auth.FindPasswordStamp(renewer.User) is not { } stamp)
            return AuthError.PermissionDenied;
        if (renewer.PasswordStamp != 0 && renewer.PasswordStamp != stamp)
            return AuthError.OldRevision;
        return Check(auth, renewer, reader, [lease]);
    }

    /// <summary>Returns the error, or null. All members return the same result.</summary>
    /// <param name="leases">Distinct lease IDs, sorted as unsigned numbers.</param>
    public static StoreError? Check(AuthState auth, AuthIdentity? identity, IStateReader reader, ReadOnlySpan<long> leases)
    {
        if (leases.IsEmpty || auth.CheckRoot(identity) is null)
            return null;
        if (auth.CheckUser(identity) is { } unknownUser)
            return unknownUser;

        using var cursor = reader.OpenCursor(KeyLayout.AttachedKeysEnd(leases[^1]));
        var hasCurrent = cursor.SeekAtOrAfter(LeaseTable.GetScanStart(reader, leases[0]));
        var remaining = KeysMax;
        foreach (var lease in leases)
        {
            var prefix = KeyLayout.AttachedKey(lease, []);
            for (var next = LeaseTable.GetScanStart(reader, lease); Advance(next) && cursor.Key.StartsWith(prefix);)
            {
                var key = ByteString.CopyFrom(cursor.Key[prefix.Length..]);
                if (auth.CheckWrite(identity, key, ByteString.Empty) is { } denied)
                    return denied;
                remaining -= 1 + (key.Length / BytesPerKey);
                if (remaining < 0)
                    return AuthError.LeaseCheckTooExpensive;
                if (auth.GetEndOfWritableRange(identity!, key) is not { } end)
                    break;
                next = KeyLayout.AttachedKey(lease, end.Span);
            }
        }

        return null;

        bool Advance(byte[] key) => hasCurrent = hasCurrent && (cursor.Key.SequenceCompareTo(key) >= 0 || cursor.SeekAtOrAfter(key));
    }

    private static IEnumerable<long> GetLeases(TxnRequest request) => request.Success.Concat(request.Failure).SelectMany(
        static operation => operation switch
        {
            { RequestPut.Lease: not 0 and var lease } => [lease],
            { RequestTxn: { } nested } => GetLeases(nested),
            _ => [],
        });
}
