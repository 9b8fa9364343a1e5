// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Raft.Client;
using Raft.Client.Reading;
using Raft.KeyValue.Auth;
using Raft.Protocol.Etcd;

namespace Raft.Agent.Members;

/// <summary>
/// Copies users, roles and permissions. Idempotent. It does not enable authentication, because etcd does not expose password hashes, so the
/// copied users cannot log in with their passwords.
/// </summary>
/// <param name="prefix">If it is not empty, only root, the roles that overlap it, and their users are copied.</param>
internal sealed class AuthCopy(ClusterCalls source, ClusterCalls target, string prefix = "")
{
    /// <returns>False if the mirror lacks the root role in one of the clusters.</returns>
    public async Task<bool> TryRunAsync()
    {
        try
        {
            await CopyAsync(removes: false, keptUsers: []);
            return true;
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.PermissionDenied)
        {
            return false;
        }
    }

    /// <summary>Returns the target's users, or null if an administrator has already enabled authentication.</summary>
    public async Task<IReadOnlyList<string>?> ListUnprotectedUsersAsync()
    {
        try
        {
            var options = target.Options;
            var status = await target.Auth.AuthStatusAsync(new(), options);
            return status.Enabled ? null : (await target.Auth.UserListAsync(new(), options)).Users;
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.PermissionDenied)
        {
            return null;
        }
    }

    public static async Task IgnoreExistingAsync<T>(AsyncUnaryCall<T> add)
    {
        try
        {
            await add;
        }
        catch (RpcException error) when (error.IsNameTaken())
        {
            // An interrupted cutover or an administrator has already created the user or role.
        }
    }

    /// <param name="removes">Whether to remove what the source lacks, except for root, which authentication may need.</param>
    /// <param name="keptUsers">Users of the target that remain as they are.</param>
    public async Task CopyAsync(bool removes, IReadOnlyList<string> keptUsers)
    {
        var (roles, ownRoles) = (await ReadRolesAsync(), await ListRolesAsync(target));
        foreach (var (role, permissions) in roles)
            await CopyRoleAsync(role, permissions, exists: ownRoles.Contains(role), removes);
        var (users, ownUsers) = (await ListUsersAsync(source), await ListUsersAsync(target));
        foreach (var user in users.Except(keptUsers))
        {
            var all = (await source.Auth.UserGetAsync(new() { Name = user }, source.Options)).Roles;
            var granted = all.Where(role => prefix.Length == 0 || role == AuthState.Root || roles.ContainsKey(role)).ToList();
            if (prefix.Length == 0 || granted.Count > 0 || user == AuthState.Root)
                await CopyUserAsync(user, granted, exists: ownUsers.Contains(user), removes);
        }

        if (!removes)
            return;

        foreach (var user in ownUsers.Except(users).Except([.. keptUsers, AuthState.Root]))
            await target.Auth.UserDeleteAsync(new() { Name = user }, target.Options);
        foreach (var role in ownRoles.Except(roles.Keys).Except([AuthState.Root]))
            await target.Auth.RoleDeleteAsync(new() { Role = role }, target.Options);
    }

    private static async Task<HashSet<string>> ListRolesAsync(ClusterCalls cluster) =>
        [.. (await cluster.Auth.RoleListAsync(new(), cluster.Options)).Roles];

    private static async Task<HashSet<string>> ListUsersAsync(ClusterCalls cluster) =>
        [.. (await cluster.Auth.UserListAsync(new(), cluster.Options)).Users];

    private static async Task<IList<Permission>> ReadPermissionsAsync(ClusterCalls cluster, string role)
    {
        var permissions = (await cluster.Auth.RoleGetAsync(new() { Role = role }, cluster.Options)).Perm;

        // Some etcd versions use the empty key as the start of the entire keyspace, but RoleGrantPermission rejects an empty key.
        foreach (var permission in permissions.Where(static permission => permission.Key.IsEmpty))
            permission.Key = KeyInterval.All.Start;
        return permissions;
    }

    /// <summary>Returns the source's roles that must be copied, with their permissions.</summary>
    private async Task<Dictionary<string, IList<Permission>>> ReadRolesAsync()
    {
        var range = KeyInterval.FromPrefix(prefix);
        Dictionary<string, IList<Permission>> roles = [];
        foreach (var role in await ListRolesAsync(source))
        {
            var permissions = await ReadPermissionsAsync(source, role);
            var overlaps = permissions.Any(permission => range.Overlaps(new(permission.Key, permission.RangeEnd)));
            if (prefix.Length == 0 || role == AuthState.Root || overlaps)
                roles.Add(role, permissions);
        }

        return roles;
    }

    private async Task CopyRoleAsync(string role, IList<Permission> wanted, bool exists, bool removes)
    {
        if (!exists)
            await IgnoreExistingAsync(target.Auth.RoleAddAsync(new() { Name = role }, target.Options));
        var own = await ReadPermissionsAsync(target, role);
        foreach (var permission in wanted.Except(own))
            await target.Auth.RoleGrantPermissionAsync(new() { Name = role, Perm = permission }, target.Options);
        foreach (var (key, end) in own.Select(RangeOf).Except(wanted.Select(RangeOf)).Where(_ => removes))
            await target.Auth.RoleRevokePermissionAsync(new() { Role = role, Key = key, RangeEnd = end }, target.Options);

        static (ByteString, ByteString) RangeOf(Permission permission) => (permission.Key, permission.RangeEnd);
    }

    private async Task CopyUserAsync(string user, IList<string> wanted, bool exists, bool removes)
    {
        // A user that is created without a password can never be given one, so set a random password.
        var request = new AuthUserAddRequest { Name = user, Password = RandomNumberGenerator.GetHexString(64) };
        if (!exists)
            await IgnoreExistingAsync(target.Auth.UserAddAsync(request, target.Options));
        var own = (await target.Auth.UserGetAsync(new() { Name = user }, target.Options)).Roles;
        foreach (var role in wanted.Except(own))
            await target.Auth.UserGrantRoleAsync(new() { User = user, Role = role }, target.Options);
        foreach (var role in own.Except(wanted).Where(role => removes && (user, role) != (AuthState.Root, AuthState.Root)))
            await target.Auth.UserRevokeRoleAsync(new() { Name = user, Role = role }, target.Options);
    }
}
