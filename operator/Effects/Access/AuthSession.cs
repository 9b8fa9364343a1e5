// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Raft.Operator.Api;
using Raft.Operator.Planning.Access;
using Raft.Protocol.Etcd;
using static Raft.Operator.Planning.Access.AccessStep;

namespace Raft.Operator.Effects.Access;

/// <summary>Reads and changes the users and roles of a cluster.</summary>
/// <param name="passwords">The passwords of the users that have one.</param>
internal sealed class AuthSession(Auth.AuthClient auth, IReadOnlyDictionary<string, string> passwords, CancellationToken cancellationToken)
{
    /// <summary>The kinds of access, in the order of <see cref="Permission.Types.Type"/>.</summary>
    private static readonly string[] Kinds = [PermissionSpec.Read, PermissionSpec.Write, PermissionSpec.ReadWrite];

    private CallOptions Options => new(deadline: DateTime.UtcNow.AddSeconds(10), cancellationToken: cancellationToken);

    public async Task<AccessState> ReadAsync()
    {
        var state = new AccessState((await auth.AuthStatusAsync(new(), Options).ConfigureAwait(false)).Enabled, [], []);
        foreach (var user in (await auth.UserListAsync(new(), Options).ConfigureAwait(false)).Users)
            state.Users[user] = (await auth.UserGetAsync(new() { Name = user }, Options).ConfigureAwait(false)).Roles;
        foreach (var role in (await auth.RoleListAsync(new(), Options).ConfigureAwait(false)).Roles)
        {
            var permissions = (await auth.RoleGetAsync(new() { Role = role }, Options).ConfigureAwait(false)).Perm;
            state.Roles[role] = [.. permissions.Select(one => new KeyGrant(
                Convert.ToHexString(one.Key.Span), Convert.ToHexString(one.RangeEnd.Span),
                Kinds.ElementAtOrDefault((int)one.PermType) ?? ""))];
        }

        return state;
    }

    public Task ExecuteAsync(AccessStep step) => step switch
    {
        AddUser(var user) when passwords.TryGetValue(user, out var password) =>
            auth.UserAddAsync(new() { Name = user, Password = password }, Options).ResponseAsync,
        AddUser(var user) => auth.UserAddAsync(new() { Name = user, Options = new() { NoPassword = true } }, Options).ResponseAsync,
        DeleteUser(var user) => auth.UserDeleteAsync(new() { Name = user }, Options).ResponseAsync,
        GrantRole(var user, var role) => auth.UserGrantRoleAsync(new() { User = user, Role = role }, Options).ResponseAsync,
        RevokeRole(var user, var role) => auth.UserRevokeRoleAsync(new() { Name = user, Role = role }, Options).ResponseAsync,
        AddRole(var role) => auth.RoleAddAsync(new() { Name = role }, Options).ResponseAsync,
        DeleteRole(var role) => auth.RoleDeleteAsync(new() { Role = role }, Options).ResponseAsync,
        GrantKeys(var role, var keys) =>
            auth.RoleGrantPermissionAsync(new() { Name = role, Perm = ToMessage(keys) }, Options).ResponseAsync,
        RevokeKeys(var role, var keys) =>
            auth.RoleRevokePermissionAsync(new() { Role = role, Key = Bytes(keys.Key), RangeEnd = Bytes(keys.End) }, Options).ResponseAsync,
        SetAuthentication(true) => auth.AuthEnableAsync(new(), Options).ResponseAsync,
        SetAuthentication(false) => auth.AuthDisableAsync(new(), Options).ResponseAsync,
        _ => throw new UnreachableException($"unknown step {step}"),
    };

    /// <summary>Sets only the passwords that the cluster rejects, because a change logs out the user. Needs authentication.</summary>
    public async Task UpdatePasswordsAsync()
    {
        foreach (var (user, password) in passwords)
        {
            try
            {
                await auth.AuthenticateAsync(new() { Name = user, Password = password }, Options).ConfigureAwait(false);
            }
            catch (RpcException error) when (error.StatusCode == StatusCode.InvalidArgument)
            {
                await auth.UserChangePasswordAsync(new() { Name = user, Password = password }, Options).ConfigureAwait(false);
            }
        }
    }

    private static Permission ToMessage(KeyGrant keys) =>
        new() { Key = Bytes(keys.Key), RangeEnd = Bytes(keys.End), PermType = (Permission.Types.Type)Array.IndexOf(Kinds, keys.Access) };

    private static ByteString Bytes(string hex) => ByteString.CopyFrom(Convert.FromHexString(hex));
}
