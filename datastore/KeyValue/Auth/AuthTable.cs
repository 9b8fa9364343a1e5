// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using Google.Protobuf;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Writing;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.KeyValue.Auth;

/// <summary>
/// Applies changes to users and roles with the semantics of etcd 3.5 (<c>server/auth</c>). Users and roles are stored in the same
/// transaction as the data, so all members apply each command with the same permissions.
/// </summary>
internal sealed class AuthTable(Overlay overlay, AuthState state)
{
    /// <summary>Maximum sizes of the stored user and role records, in bytes. Each change rewrites a whole record.</summary>
    private const int UserBytesMax = 64 * 1024;
    private const int RoleBytesMax = 1024 * 1024;

    private List<TokenChange>? _tokenChanges;

    /// <summary>The users and roles as of the last applied command.</summary>
    public AuthState State { get; private set; } = state;

    /// <summary>The token changes made by the commands applied so far.</summary>
    public IReadOnlyList<TokenChange> TokenChanges => _tokenChanges ?? (IReadOnlyList<TokenChange>)[];

    /// <summary>Applies a command. The caller's permissions must already have been checked.</summary>
    public CommandResult Apply(Command command)
    {
        if (command.OperationCase == Command.OperationOneofCase.GrantToken)
            return GrantToken(command.GrantToken, command.TimeUnixMs);
        var error = Change(command);
        return new(error is null ? CreateResponse(command.OperationCase) : null, error);
    }

    /// <summary>Replaces all users and roles. The auth revision continues above both, so that no client sees one twice.</summary>
    public void Replace(AccessRecords access)
    {
        foreach (var name in State.Users)
            overlay.Delete(KeyLayout.UserKey(name));
        foreach (var name in State.Roles)
            overlay.Delete(KeyLayout.RoleKey(name));

        foreach (var user in access.Users)
            overlay.Put(KeyLayout.UserKey(user.Name), user.ToByteArray());
        foreach (var role in access.Roles)
            overlay.Put(KeyLayout.RoleKey(role.Name), role.ToByteArray());

        var latest = new AuthVersion(access.IsAuthEnabled, Math.Max(State.Revision, access.AuthRevision));
        State = AuthState.Load(overlay, latest.Next);
    }

    /// <summary>Returns the empty response to a successful change.</summary>
    public static IMessage CreateResponse(Command.OperationOneofCase change) => change switch
    {
        Command.OperationOneofCase.AuthEnable => new AuthEnableResponse(),
        Command.OperationOneofCase.AuthDisable => new AuthDisableResponse(),
        Command.OperationOneofCase.AuthUserAdd => new AuthUserAddResponse(),
        Command.OperationOneofCase.AuthUserDelete => new AuthUserDeleteResponse(),
        Command.OperationOneofCase.AuthUserChangePassword => new AuthUserChangePasswordResponse(),
        Command.OperationOneofCase.AuthUserGrantRole => new AuthUserGrantRoleResponse(),
        Command.OperationOneofCase.AuthUserRevokeRole => new AuthUserRevokeRoleResponse(),
        Command.OperationOneofCase.AuthRoleAdd => new AuthRoleAddResponse(),
        Command.OperationOneofCase.AuthRoleDelete => new AuthRoleDeleteResponse(),
        Command.OperationOneofCase.AuthRoleGrantPermission => new AuthRoleGrantPermissionResponse(),
        Command.OperationOneofCase.AuthRoleRevokePermission => new AuthRoleRevokePermissionResponse(),
        _ => throw new NotSupportedException($"{change} does not change users or roles."),
    };

    private StoreError? Change(Command command) => command.OperationCase switch
    {
        Command.OperationOneofCase.AuthEnable => Enable(),
        Command.OperationOneofCase.AuthDisable => Disable(),
        Command.OperationOneofCase.AuthUserAdd => Add(command.AuthUserAdd),
        Command.OperationOneofCase.AuthUserDelete => DeleteUser(command.AuthUserDelete.Name),
        Command.OperationOneofCase.AuthUserChangePassword => ChangePassword(command.AuthUserChangePassword, command.PermitsPassword),
        Command.OperationOneofCase.AuthUserGrantRole => Grant(command.AuthUserGrantRole),
        Command.OperationOneofCase.AuthUserRevokeRole => Revoke(command.AuthUserRevokeRole),
        Command.OperationOneofCase.AuthRoleAdd => AddRole(command.AuthRoleAdd.Name),
        Command.OperationOneofCase.AuthRoleDelete => DeleteRole(command.AuthRoleDelete.Role),
        Command.OperationOneofCase.AuthRoleGrantPermission => Grant(command.AuthRoleGrantPermission),
        Command.OperationOneofCase.AuthRoleRevokePermission => Revoke(command.AuthRoleRevokePermission),
        _ => throw new NotSupportedException($"{command.OperationCase} does not change users or roles."),
    };

    /// <summary>Enables authentication unless it is already enabled. As in etcd, the auth revision does not change.</summary>
    private StoreError? Enable()
    {
        if (State.IsEnabled)
            return null;
        if (State.FindUser(AuthState.Root) is not { } root)
            return AuthError.RootUserMissing;
        if (!root.Roles.Contains(AuthState.Root))
            return AuthError.RootRoleMissing;
        State = new AuthState(State.Version with { IsEnabled = true }, State.UserRecords, State.RoleRecords, State.Holders, State.Size);
        return null;
    }

    private StoreError? Disable()
    {
        if (!State.IsEnabled)
            return null;
        var version = State.Version.Next with { IsEnabled = false };
        State = new AuthState(version, State.UserRecords, State.RoleRecords, State.Holders, State.Size);
        AddTokenChange(new TokenChange.AllRevoked());
        return null;
    }

    /// <summary>
    /// Grants a token. The proposer has verified the password at the given auth revision, so the command is rejected if it may have
    /// changed since. The proposer also adds the token to the response, because the log contains only its hash.
    /// </summary>
    private CommandResult GrantToken(TokenGrant grant, long unixMs)
    {
        if (!State.IsEnabled)
            return new(null, AuthError.NotEnabled);
        if (grant.HasPasswordStamp ? grant.PasswordStamp != State.FindPasswordStamp(grant.User) : grant.AuthRevision != State.Revision)
            return new(null, AuthError.OldRevision);
        if (State.FindUser(grant.User) is null)
            return new(null, AuthError.Failed);
        AddTokenChange(new TokenChange.Granted(grant, unixMs));
        return new(new AuthenticateResponse(), null);
    }

    private StoreError? Add(AuthUserAddRequest request)
    {
        if (request.Name.Length == 0)
            return AuthError.UserEmpty;
        if (request.Name.Length > AuthError.NameLengthMax)
            return AuthError.NameTooLong;
        if (State.FindUser(request.Name) is not null)
            return AuthError.UserExists;
        var user = new UserRecord { Name = request.Name, NoPassword = request.Options?.NoPassword ?? false };
        if (!user.NoPassword)
        {
            if (!TryDecode(request.HashedPassword, out var hash))
                return AuthError.NoPasswordUser;
            user.PasswordHash = hash;
        }

        return Store(user);
    }

    private StoreError? DeleteUser(string name)
    {
        if (State.IsEnabled && name == AuthState.Root)
            return AuthError.InvalidManagement;
        if (State.FindUser(name) is not { } user)
            return AuthError.UserNotFound;
        overlay.Delete(KeyLayout.UserKey(name));
        var grantedBytes = user.Roles.Distinct().Sum(role => AuthSize.Of(State.FindRole(role)));
        var holders = user.Roles.Aggregate(State.Holders, (remaining, role) => remaining.Without(role, name));
        Change(new(-AuthSize.Of(user), -grantedBytes), users: State.UserRecords.Remove(name), holders: holders);
        AddTokenChange(new TokenChange.UserRevoked(name));
        return null;
    }

    /// <summary>
    /// Changes a user's password and revokes the user's tokens. As in etcd, the request succeeds without setting a password if the user was
    /// created without a password, unless <paramref name="permitsPassword"/> is set.
    /// </summary>
    private StoreError? ChangePassword(AuthUserChangePasswordRequest request, bool permitsPassword)
    {
        if (State.FindUser(request.Name) is not { } user)
            return AuthError.UserNotFound;
        var changed = user.Clone();
        changed.NoPassword &= !permitsPassword;
        if (!changed.NoPassword)
        {
            if (!TryDecode(request.HashedPassword, out var hash))
                return AuthError.NoPasswordUser;
            changed.PasswordHash = hash;
        }

        if (Store(changed) is { } error)
            return error;
        AddTokenChange(new TokenChange.UserRevoked(request.Name));
        return null;
    }

    /// <summary>
    /// Grants a role to a user unless the user already has it. The root role can be granted even if it has not been created.
    /// </summary>
    private StoreError? Grant(AuthUserGrantRoleRequest request)
    {
        if (State.FindUser(request.User) is not { } user)
            return AuthError.UserNotFound;
        if (request.Role != AuthState.Root && State.FindRole(request.Role) is null)
            return AuthError.RoleNotFound;
        var index = Array.BinarySearch([.. user.Roles], request.Role, StringComparer.Ordinal);
        if (index >= 0)
            return null;
        var changed = user.Clone();
        changed.Roles.Insert(~index, request.Role);
        if (changed.CalculateSize() > UserBytesMax)
            return AuthError.TooManyRoles;
        return Store(changed, grantedBytes: AuthSize.Of(State.FindRole(request.Role)), State.Holders.With(request.Role, user.Name));
    }

    private StoreError? Revoke(AuthUserRevokeRoleRequest request)
    {
        if (State.IsEnabled && request.Name == AuthState.Root && request.Role == AuthState.Root)
            return AuthError.InvalidManagement;
        if (State.FindUser(request.Name) is not { } user)
            return AuthError.UserNotFound;
        if (!user.Roles.Contains(request.Role))
            return AuthError.RoleNotGranted;
        var changed = WithoutRole(user, request.Role);
        return Store(changed, grantedBytes: -AuthSize.Of(State.FindRole(request.Role)), State.Holders.Without(request.Role, user.Name));
    }

    private StoreError? AddRole(string name)
    {
        if (name.Length == 0)
            return AuthError.RoleEmpty;
        if (name.Length > AuthError.NameLengthMax)
            return AuthError.NameTooLong;
        if (State.FindRole(name) is not null)
            return AuthError.RoleExists;
        return Store(new StoredRole(new() { Name = name }));
    }

    /// <summary>Deletes a role and revokes it from all users.</summary>
    private StoreError? DeleteRole(string name)
    {
        if (State.IsEnabled && name == AuthState.Root)
            return AuthError.InvalidManagement;
        if (State.FindRole(name) is not { } deleted)
            return AuthError.RoleNotFound;
        overlay.Delete(KeyLayout.RoleKey(name));
        var roleBytes = AuthSize.Of(deleted);
        var (users, growth) = (State.UserRecords, new AuthSize(-roleBytes, GrantedBytes: 0));
        foreach (var holder in State.Holders[name])
        {
            var user = State.UserRecords[holder];
            var changed = WithoutRole(user, name);
            growth += new AuthSize(AuthSize.Of(changed) - AuthSize.Of(user), -roleBytes);
            users = Put(users, changed);
        }

        Change(growth, users, State.RoleRecords.Remove(name), State.Holders.Without(name));
        return null;
    }

    /// <summary>
    /// Grants a permission to a role. If the role already has a permission for exactly this range, only the permission type changes.
    /// </summary>
    private StoreError? Grant(AuthRoleGrantPermissionRequest request)
    {
        if (request.Perm is not { } permission)
            return AuthError.PermissionNotGiven;
        if (!ContainsKeys(permission))
            return AuthError.InvalidManagement;
        if (State.FindRole(request.Name) is not { } role)
            return AuthError.RoleNotFound;
        var changed = role.With(permission);
        if (changed.Record.Length > RoleBytesMax)
            return AuthError.TooManyPermissions;
        return Store(changed);
    }

    private StoreError? Revoke(AuthRoleRevokePermissionRequest request)
    {
        if (State.FindRole(request.Role) is not { } role)
            return AuthError.RoleNotFound;
        if (role.Without(request.Key, request.RangeEnd) is not { } changed)
            return AuthError.PermissionNotGranted;
        return Store(changed);
    }

    private static bool ContainsKeys(Permission permission) =>
        !permission.Key.IsEmpty
        && (permission.RangeEnd.IsEmpty || permission.RangeEnd is [0]
            || permission.Key.Span.SequenceCompareTo(permission.RangeEnd.Span) < 0);

    private static UserRecord WithoutRole(UserRecord user, string role)
    {
        var changed = user.Clone();
        changed.Roles.Remove(role);
        return changed;
    }

    private static bool TryDecode(string hashedPassword, out ByteString hash)
    {
        hash = ByteString.Empty;
        var bytes = new byte[hashedPassword.Length];
        if (!Convert.TryFromBase64String(hashedPassword, bytes, out var length))
            return false;
        hash = ByteString.CopyFrom(bytes, 0, length);
        return true;
    }

    private ImmutableSortedDictionary<string, UserRecord> Put(ImmutableSortedDictionary<string, UserRecord> users, UserRecord user)
    {
        var name = user.Name;
        overlay.Put(KeyLayout.UserKey(name), user.ToByteArray());
        return users.SetItem(name, user);
    }

    /// <param name="grantedBytes">The size of the role that is granted, or the negative size of the role that is revoked.</param>
    /// <param name="holders">The users of each role after that change.</param>
    private StoreError? Store(UserRecord user, long grantedBytes = 0, RoleHolders? holders = null)
    {
        var growth = new AuthSize(AuthSize.Of(user) - AuthSize.Of(State.FindUser(user.Name)), grantedBytes);
        if (State.Size.CheckGrowth(growth) is { } error)
            return error;
        Change(growth, users: Put(State.UserRecords, user), holders: holders);
        return null;
    }

    private StoreError? Store(StoredRole role)
    {
        var addedBytes = AuthSize.Of(role) - AuthSize.Of(State.FindRole(role.Name));
        var growth = new AuthSize(addedBytes, addedBytes * State.Holders[role.Name].Count);
        if (State.Size.CheckGrowth(growth) is { } error)
            return error;
        overlay.Put(KeyLayout.RoleKey(role.Name), role.Record);
        Change(growth, roles: State.RoleRecords.SetItem(role.Name, role));
        return null;
    }

    private void Change(
        AuthSize growth,
        ImmutableSortedDictionary<string, UserRecord>? users = null,
        ImmutableSortedDictionary<string, StoredRole>? roles = null,
        RoleHolders? holders = null) =>
        State = new AuthState(
            State.Version.Next, users ?? State.UserRecords, roles ?? State.RoleRecords, holders ?? State.Holders, State.Size + growth);

    private void AddTokenChange(TokenChange change) => (_tokenChanges ??= []).Add(change);
}
