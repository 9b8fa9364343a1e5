// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Security.Cryptography;
using Google.Protobuf;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Reading;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.KeyValue.Auth;

/// <summary>The users, the roles and their permissions at one auth revision. Immutable, and held entirely in memory.</summary>
public sealed class AuthState
{
    /// <summary>The name of both the superuser and the role that grants full access.</summary>
    public const string Root = "root";

    /// <summary>Caches each user's combined permissions, which are computed on the user's first request.</summary>
    /// <remarks>
    /// No synchronization is needed. Concurrent requests may compute a user's permissions twice or drop another user's entry, but either
    /// race only causes a recomputation.
    /// </remarks>
    private ImmutableDictionary<string, UserAccess> _access = ImmutableDictionary.Create<string, UserAccess>(StringComparer.Ordinal);

    internal AuthState(
        AuthVersion version,
        ImmutableSortedDictionary<string, UserRecord> users,
        ImmutableSortedDictionary<string, StoredRole> roles,
        RoleHolders holders,
        AuthSize size) =>
        (Version, UserRecords, RoleRecords, Holders, Size) = (version, users, roles, holders, size);

    public bool IsEnabled => Version.IsEnabled;

    /// <summary>The auth revision. Each change to users or roles increments it.</summary>
    public ulong Revision => Version.Revision;

    /// <summary>The names of all users, sorted.</summary>
    public IEnumerable<string> Users => UserRecords.Keys;

    /// <summary>The names of all roles, sorted.</summary>
    public IEnumerable<string> Roles => RoleRecords.Keys;

    internal AuthVersion Version { get; }

    internal AuthSize Size { get; }

    internal ImmutableSortedDictionary<string, UserRecord> UserRecords { get; }

    internal ImmutableSortedDictionary<string, StoredRole> RoleRecords { get; }

    internal RoleHolders Holders { get; }

    /// <summary>Returns a user, or null if it does not exist. Do not modify the record.</summary>
    public UserRecord? FindUser(string name) => UserRecords.GetValueOrDefault(name);

    /// <summary>
    /// Returns a number that identifies a user's current password, or null if the user does not exist. It is never 0. The hash has a
    /// random salt, so the number reveals nothing, and differs for a later user with the same name and password.
    /// </summary>
    public ulong? FindPasswordStamp(string user) => FindAccess(user)?.PasswordStamp;

    /// <summary>
    /// Returns a role's permissions, or null if the role does not exist. As in etcd 3.5, the root role has no explicit permissions.
    /// </summary>
    public IReadOnlyList<Permission>? PermissionsOf(string role) => FindRole(role)?.Permissions;

    /// <summary>Checks whether the caller can read a range. Returns the error, or null.</summary>
    /// <param name="identity">The caller, or null if anonymous.</param>
    /// <param name="key">The first key.</param>
    /// <param name="rangeEnd">The end of the range, as in a range request.</param>
    public StoreError? CheckRead(AuthIdentity? identity, ByteString key, ByteString rangeEnd)
    {
        if (!IsEnabled)
            return CheckWhileOff(identity);
        var error = Authorize(identity, out var access);
        return error ?? (access!.IsRoot || access.Readable.Contains(key, rangeEnd) ? null : AuthError.PermissionDenied);
    }

    /// <summary>Checks whether the caller can write to a range. Returns the error, or null.</summary>
    /// <param name="identity">The caller, or null if anonymous.</param>
    /// <param name="key">The first key.</param>
    /// <param name="rangeEnd">The end of the range, as in a range request.</param>
    public StoreError? CheckWrite(AuthIdentity? identity, ByteString key, ByteString rangeEnd)
    {
        if (!IsEnabled)
            return CheckWhileOff(identity);
        var error = Authorize(identity, out var access);
        return error ?? (access!.IsRoot || access.Writable.Contains(key, rangeEnd) ? null : AuthError.PermissionDenied);
    }

    /// <summary>
    /// Checks whether the caller has the root role. Returns the error, or null. As in etcd, the auth revision is not checked.
    /// </summary>
    public StoreError? CheckRoot(AuthIdentity? identity) =>
        !IsEnabled ? CheckWhileOff(identity)
        : identity is null || identity.User.Length == 0 ? AuthError.UserEmpty
        : HasOldPassword(identity) ? AuthError.OldRevision
        : FindAccess(identity.User) is { IsRoot: true } ? null
        : AuthError.PermissionDenied;

    /// <summary>Checks whether the caller is an existing user. Returns the error, or null.</summary>
    public StoreError? CheckUser(AuthIdentity? identity) =>
        !IsEnabled ? CheckWhileOff(identity)
        : identity is null || identity.User.Length == 0 ? AuthError.UserEmpty
        : HasOldPassword(identity) ? AuthError.OldRevision
        : UserRecords.ContainsKey(identity.User) ? null
        : AuthError.PermissionDenied;

    /// <summary>Whether the caller's stamp is that of a former password. A login that is newer than this state does not count.</summary>
    private bool HasOldPassword(AuthIdentity identity) =>
        identity.PasswordStamp != 0 && identity.AuthRevision < Revision && identity.PasswordStamp != FindPasswordStamp(identity.User);

    /// <summary>Whether a user and all of its roles are the same as in an earlier state. Each change replaces its record.</summary>
    public bool HasSameRecords(AuthState earlier, string user) =>
        FindUser(user) is var record && ReferenceEquals(record, earlier.FindUser(user))
        && (record is null || record.Roles.All(role => ReferenceEquals(FindRole(role), earlier.FindRole(role))));

    internal StoredRole? FindRole(string name) => RoleRecords.GetValueOrDefault(name);

    /// <summary>
    /// Returns the exclusive end of the writable range that contains a key, or null if the range is open-ended. The caller must have passed
    /// <see cref="CheckWrite"/> for the key and must not have the root role.
    /// </summary>
    internal ByteString? GetEndOfWritableRange(AuthIdentity identity, ByteString key) =>
        FindAccess(identity.User)!.Writable.EndOfRangeWith(key.Span);

    internal static AuthState Load(IStateReader reader, AuthVersion version)
    {
        var (users, roles) = (CreateBuilder<UserRecord>(), CreateBuilder<StoredRole>());
        if (version != AuthVersion.Initial)
        {
            Read(reader, KeyLayout.UserPrefix.Span, UserRecord.Parser, user => users.Add(user.Name, user));
            Read(reader, KeyLayout.RolePrefix.Span, RoleRecord.Parser, role => roles.Add(role.Name, new(role)));
        }

        var size = AuthSize.Of(users.Values, roles.Values);
        return new AuthState(version, users.ToImmutable(), roles.ToImmutable(), RoleHolders.Of(users.Values), size);
    }

    private static StoreError? CheckWhileOff(AuthIdentity? identity) => identity is { NeedsAuthentication: true } ? AuthError.Closed : null;

    private static ImmutableSortedDictionary<string, T>.Builder CreateBuilder<T>() =>
        ImmutableSortedDictionary.CreateBuilder<string, T>(StringComparer.Ordinal);

    private static void Read<T>(IStateReader reader, ReadOnlySpan<byte> prefix, MessageParser<T> parser, Action<T> add)
        where T : IMessage<T>
    {
        using var cursor = reader.OpenCursor();
        for (var hasCurrent = cursor.SeekAtOrAfter(prefix); hasCurrent && cursor.Key.StartsWith(prefix); hasCurrent = cursor.MoveNext())
            add(parser.ParseFrom(cursor.Value));
    }

    private StoreError? Authorize(AuthIdentity? identity, out UserAccess? access)
    {
        access = null;
        if (identity is null || identity.User.Length == 0 || identity.AuthRevision == 0)
            return AuthError.UserEmpty;
        if (identity.HasPasswordStamp ? HasOldPassword(identity) : identity.AuthRevision < Revision)
            return AuthError.OldRevision;
        access = FindAccess(identity.User);
        return access is null ? AuthError.PermissionDenied : null;
    }

    private UserAccess? FindAccess(string user)
    {
        if (_access.TryGetValue(user, out var access))
            return access;

        // Do not cache unknown user names. Otherwise, clients could exhaust memory by sending arbitrary names.
        if (FindUser(user) is not { } record)
            return null;
        var isRoot = record.Roles.Contains(Root);

        // Each change to users or roles comes from an administrator and empties the cache. An administrator needs no ranges.
        var permissions = isRoot ? [] : record.Roles.SelectMany(role => PermissionsOf(role) ?? []);
        var (readable, writable) = PermittedRanges.Merge(permissions);
        var stamp = BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(record.PasswordHash.Span)) | 1;
        access = new UserAccess(isRoot, readable, writable, stamp);
        _access = _access.SetItem(user, access);
        return access;
    }

    private sealed record UserAccess(bool IsRoot, PermittedRanges Readable, PermittedRanges Writable, ulong PasswordStamp);
}
