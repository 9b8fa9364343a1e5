// SPDX-License-Identifier: Apache-2.0

namespace Raft.KeyValue.Auth;

/// <summary>
/// Authentication and authorization errors. The codes and messages are the same as in etcd, because clients depend on them.
/// </summary>
public static class AuthError
{
    /// <summary>The code makes clients retry. After etcd's "authentication is not enabled", they would omit the login.</summary>
    public static readonly StoreError Closed = new(
        StoreErrorKind.Unavailable, "raftserver: until authentication is on, this member serves only clients with a certificate");

    public static readonly StoreError NotEnabled = Precondition("authentication is not enabled");

    /// <summary>The user name or the password is wrong.</summary>
    public static readonly StoreError Failed = Invalid("authentication failed, invalid user ID or password");

    /// <summary>
    /// The request specifies a password for a user that has no password. etcd returns this error with the UNKNOWN status code.
    /// </summary>
    public static readonly StoreError NoPasswordUser =
        new(StoreErrorKind.Unknown, "auth: authentication failed, password was given for no password user");

    /// <summary>The token is unknown, expired or forged. The client must authenticate again.</summary>
    public static readonly StoreError InvalidToken = new(StoreErrorKind.Unauthenticated, Prefix + "invalid auth token");

    /// <summary>Users or roles have changed since the caller was authenticated. The client must authenticate again.</summary>
    public static readonly StoreError OldRevision = Invalid("revision of auth store is old");

    public static readonly StoreError PermissionDenied = new(StoreErrorKind.PermissionDenied, Prefix + "permission denied");

    /// <summary>The request is anonymous while authentication is enabled, or the name of a new user is empty.</summary>
    public static readonly StoreError UserEmpty = Invalid("user name is empty");

    public static readonly StoreError UserNotFound = Precondition("user name not found");

    public static readonly StoreError UserExists = Precondition("user name already exists");

    /// <summary>The name of a new role is empty.</summary>
    public static readonly StoreError RoleEmpty = Invalid("role name is empty");

    public static readonly StoreError RoleNotFound = Precondition("role name not found");

    public static readonly StoreError RoleExists = Precondition("role name already exists");

    public static readonly StoreError RoleNotGranted = Precondition("role is not granted to the user");

    /// <summary>The request does not specify a permission.</summary>
    public static readonly StoreError PermissionNotGiven = Invalid("permission not given");

    /// <summary>The role has no permission for exactly this range.</summary>
    public static readonly StoreError PermissionNotGranted = Precondition("permission is not granted to the role");

    /// <summary>Authentication cannot be enabled without the root user.</summary>
    public static readonly StoreError RootUserMissing = Precondition("root user does not exist");

    /// <summary>Authentication cannot be enabled while the root user does not have the root role.</summary>
    public static readonly StoreError RootRoleMissing = Precondition("root user does not have root role");

    /// <summary>
    /// The change would remove the root user or the root role while authentication is enabled, or the permission's key range is empty.
    /// </summary>
    public static readonly StoreError InvalidManagement = Invalid("invalid auth management");

    /// <summary>Maximum length of a user or role name, in characters. etcd has no such limit.</summary>
    public const int NameLengthMax = 1024;

    /// <summary>The name of a new user or role is too long.</summary>
    public static readonly StoreError NameTooLong =
        new(StoreErrorKind.InvalidArgument, $"raftserver: the name of a user or role may have at most {NameLengthMax} characters");

    /// <summary>The user has too many roles.</summary>
    public static readonly StoreError TooManyRoles =
        new(StoreErrorKind.ResourceExhausted, "raftserver: the user has too many roles; combine their permissions in fewer roles");

    /// <summary>The role has too many permissions.</summary>
    public static readonly StoreError TooManyPermissions =
        new(StoreErrorKind.ResourceExhausted, "raftserver: the role has too many permissions; use larger ranges or several roles");

    /// <summary>The total size of all users and roles has reached its limit.</summary>
    public static readonly StoreError TooMuchData =
        new(StoreErrorKind.ResourceExhausted, "raftserver: users and roles are limited to 16 MiB in total; delete unused ones");

    /// <summary>The total size of the roles, counted once for each of their users, has reached its limit.</summary>
    public static readonly StoreError TooManyGrants = new(
        StoreErrorKind.ResourceExhausted, "raftserver: users have too many permissions in total; use larger ranges or revoke unused roles");

    /// <summary>The keys of the request's leases are spread over too many of the caller's permitted ranges.</summary>
    public static readonly StoreError LeaseCheckTooExpensive = new(
        StoreErrorKind.ResourceExhausted,
        "raftserver: the keys attached to the leases span too many permissions; use fewer leases per request, or grant larger ranges");

    private const string Prefix = "etcdserver: ";

    private static StoreError Invalid(string text) => new(StoreErrorKind.InvalidArgument, Prefix + text);

    private static StoreError Precondition(string text) => new(StoreErrorKind.FailedPrecondition, Prefix + text);
}
