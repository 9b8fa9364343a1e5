// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using Grpc.Core;
using Raft.Client;
using Raft.Protocol.Etcd;

namespace Raft.Agent.Mirroring;

/// <summary>
/// Copies users, roles and permissions. Idempotent. It does not enable authentication, because etcd does not expose password hashes, so the
/// copied users cannot log in with their passwords.
/// </summary>
internal sealed class AuthCopy(MirrorConnection source, MirrorConnection target)
{
    /// <returns>False if the mirror lacks the root role in one of the clusters.</returns>
    public async Task<bool> TryRunAsync()
    {
        try
        {
            foreach (var role in (await source.Auth.RoleListAsync(new(), source.Options)).Roles)
                await CopyRoleAsync(role);
            foreach (var user in (await source.Auth.UserListAsync(new(), source.Options)).Users)
                await CopyUserAsync(user);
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

    private async Task CopyRoleAsync(string role)
    {
        await IgnoreExistingAsync(target.Auth.RoleAddAsync(new() { Name = role }, target.Options));
        foreach (var permission in (await source.Auth.RoleGetAsync(new() { Role = role }, source.Options)).Perm)
        {
            // Some etcd versions use the empty key as the start of the entire keyspace, but RoleGrantPermission rejects an empty key.
            if (permission.Key.IsEmpty)
                permission.Key = MirroredRange.All.Start;
            await target.Auth.RoleGrantPermissionAsync(new() { Name = role, Perm = permission }, target.Options);
        }
    }

    private async Task CopyUserAsync(string user)
    {
        // A user that is created without a password can never be given one, so set a random password.
        var request = new AuthUserAddRequest { Name = user, Password = RandomNumberGenerator.GetHexString(64) };
        await IgnoreExistingAsync(target.Auth.UserAddAsync(request, target.Options));
        foreach (var role in (await source.Auth.UserGetAsync(new() { Name = user }, source.Options)).Roles)
            await target.Auth.UserGrantRoleAsync(new() { User = user, Role = role }, target.Options);
    }

    private static async Task IgnoreExistingAsync<T>(AsyncUnaryCall<T> add)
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
}
