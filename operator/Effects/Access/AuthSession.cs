// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Raft.Operator.Api;
using Raft.Operator.Effects.Members;
using Raft.Operator.Planning.Access;
using Raft.Protocol.Etcd;
using static Raft.Operator.Planning.Access.AccessStep;

namespace Raft.Operator.Effects.Access;

/// <summary>Reads and changes the users and roles of a cluster.</summary>
/// <param name="passwords">The passwords of the users that have one.</param>
internal sealed class AuthSession(
    MemberClient member, IReadOnlyDictionary<string, string> passwords, ConfirmedPasswords confirmed, CancellationToken cancellationToken)
{
    /// <summary>The kinds of access, in the order of <see cref="Permission.Types.Type"/>.</summary>
    private static readonly string[] Kinds = [PermissionSpec.Read, PermissionSpec.Write, PermissionSpec.ReadWrite];

    private readonly Auth.AuthClient _auth = member.Auth;

    /// <summary>The users whose passwords may differ from those in the cluster, as of the last read.</summary>
    public IEnumerable<string> Unconfirmed => passwords.Where(one => !confirmed.Contains(one.Key, one.Value)).Select(one => one.Key);

    private CallOptions Options => new(deadline: DateTime.UtcNow.AddSeconds(10), cancellationToken: cancellationToken);

    public async Task<AccessState> ReadAsync()
    {
        var status = await _auth.AuthStatusAsync(new(), Options).ConfigureAwait(false);
        confirmed.Observe(status.Header.ClusterId, status.AuthRevision);
        var state = new AccessState(status.Enabled, [], []);
        foreach (var user in (await _auth.UserListAsync(new(), Options).ConfigureAwait(false)).Users)
            state.Users[user] = (await _auth.UserGetAsync(new() { Name = user }, Options).ConfigureAwait(false)).Roles;
        foreach (var role in (await _auth.RoleListAsync(new(), Options).ConfigureAwait(false)).Roles)
        {
            var permissions = (await _auth.RoleGetAsync(new() { Role = role }, Options).ConfigureAwait(false)).Perm;
            state.Roles[role] = [.. permissions.Select(one => new KeyGrant(
                Convert.ToHexString(one.Key.Span), Convert.ToHexString(one.RangeEnd.Span),
                Kinds.ElementAtOrDefault((int)one.PermType) ?? ""))];
        }

        return state;
    }

    public async Task ExecuteAsync(AccessStep step)
    {
        var isChange = step != new SetAuthentication(true); // as in etcd, this step keeps the auth revision
        if (step is EnsurePassword ensure)
            isChange = await EnsureAsync(ensure.User, passwords[ensure.User]).ConfigureAwait(false);
        else
            await SendAsync(step).ConfigureAwait(false);

        if (isChange)
            confirmed.CountOwnChange();
        if (((step as AddUser)?.User ?? (step as EnsurePassword)?.User) is { } user && passwords.TryGetValue(user, out var password))
            confirmed.Add(user, password);
        else if (((step as DeleteUser)?.User ?? (step as RemovePassword)?.User) is { } former)
            confirmed.Remove(former);
    }

    private Task SendAsync(AccessStep step) => step switch
    {
        AddUser(var user) when passwords.TryGetValue(user, out var password) =>
            _auth.UserAddAsync(new() { Name = user, Password = password }, Options).ResponseAsync,
        AddUser(var user) => _auth.UserAddAsync(new() { Name = user, Options = new() { NoPassword = true } }, Options).ResponseAsync,
        DeleteUser(var user) => _auth.UserDeleteAsync(new() { Name = user }, Options).ResponseAsync,
        RemovePassword(var user) => _auth.UserChangePasswordAsync(new() { Name = user }, Options).ResponseAsync,
        GrantRole(var user, var role) => _auth.UserGrantRoleAsync(new() { User = user, Role = role }, Options).ResponseAsync,
        RevokeRole(var user, var role) => _auth.UserRevokeRoleAsync(new() { Name = user, Role = role }, Options).ResponseAsync,
        AddRole(var role) => _auth.RoleAddAsync(new() { Name = role }, Options).ResponseAsync,
        DeleteRole(var role) => _auth.RoleDeleteAsync(new() { Role = role }, Options).ResponseAsync,
        GrantKeys(var role, var keys) =>
            _auth.RoleGrantPermissionAsync(new() { Name = role, Perm = ToMessage(keys) }, Options).ResponseAsync,
        RevokeKeys(var role, var keys) =>
            _auth.RoleRevokePermissionAsync(new() { Role = role, Key = Bytes(keys.Key), RangeEnd = Bytes(keys.End) }, Options)
                .ResponseAsync,
        SetAuthentication(true) => _auth.AuthEnableAsync(new(), Options).ResponseAsync,
        SetAuthentication(false) => _auth.AuthDisableAsync(new(), Options).ResponseAsync,
        _ => throw new UnreachableException($"unknown step {step}"),
    };

    /// <summary>Changes a password only if it differs, because a change logs out the user. Returns whether it did.</summary>
    private async Task<bool> EnsureAsync(string user, string password)
    {
        var response = await member.Passwords.EnsureAsync(new() { User = user, Password = password }, Options).ConfigureAwait(false);
        return response.Changed;
    }

    private static Permission ToMessage(KeyGrant keys) =>
        new() { Key = Bytes(keys.Key), RangeEnd = Bytes(keys.End), PermType = (Permission.Types.Type)Array.IndexOf(Kinds, keys.Access) };

    private static ByteString Bytes(string hex) => ByteString.CopyFrom(Convert.FromHexString(hex));
}
