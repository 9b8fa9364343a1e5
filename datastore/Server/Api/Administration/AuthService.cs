// SPDX-License-Identifier: Apache-2.0

using System.Runtime.CompilerServices;
using Google.Protobuf;
using Grpc.Core;
using Raft.KeyValue.Auth;
using Raft.KeyValue.Requests;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server.Calls;
using Raft.Server.Calls.Admission.Writes;
using Raft.Server.Calls.Authentication;
using Raft.Server.Calls.Pipeline;
using Raft.Server.Calls.Wire;
using Raft.Server.Lifecycle;
using Raft.Server.Lifecycle.Running;
using Raft.Server.Limits;
using Raft.Server.Settings;
using Raft.Serving;

namespace Raft.Server.Api.Administration;

/// <summary>
/// Implements etcdserverpb.Auth. The state machine checks permissions for each change; reads are linearizable. Passwords are hashed here,
/// so they are never logged, stored or sent to another member.
/// </summary>
internal sealed class AuthService(
    MemberHost host, ServerOptions options, CallerAuthenticator callers, PasswordHashing passwords, ITokens tokens, WriteGate writes,
    Proposer proposer, ILogger<AuthService> logger)
    : Auth.AuthBase
{
    private static readonly Status PasswordTooLong = new(StatusCode.Unknown, "bcrypt: password length exceeds 72 bytes");

    /// <summary>A member that forms a new cluster gets a new store, with other users.</summary>
    private readonly ConditionalWeakTable<ConcurrentStore, KnownPasswords> _known = [];

    public override Task<AuthEnableResponse> AuthEnable(AuthEnableRequest request, ServerCallContext context) =>
        ChangeAsync<AuthEnableResponse>(
            new Command { AuthEnable = request }, context, static (response, header) => response.Header = header);

    public override Task<AuthDisableResponse> AuthDisable(AuthDisableRequest request, ServerCallContext context) =>
        ChangeAsync<AuthDisableResponse>(
            new Command { AuthDisable = request }, context, static (response, header) => response.Header = header);

    /// <summary>As in etcd 3.7, a client can ask whether it has to log in. A token that it sends must be valid.</summary>
    public override async Task<AuthStatusResponse> AuthStatus(AuthStatusRequest request, ServerCallContext context)
    {
        var member = host.Require();
        await member.Node.ReadBarrierAsync(Call.Of(context).Deadline);
        if (CallerAuthenticator.FindCredentials(context.GetHttpContext()) is not null)
        {
            await callers.AuthenticateAsync(member, context);
        }

        var auth = GetAuth(member);
        return new AuthStatusResponse { Header = member.CompleteHeader(null), Enabled = auth.IsEnabled, AuthRevision = auth.Revision };
    }

    /// <summary>Returns a token if the password is correct. If the password changes meanwhile, the verification is repeated.</summary>
    public override async Task<AuthenticateResponse> Authenticate(AuthenticateRequest request, ServerCallContext context)
    {
        var member = host.Require();
        ulong? verified = null;
        while (true)
        {
            context.CancellationToken.ThrowIfCancellationRequested();
            await member.Node.ReadBarrierAsync(Call.Of(context).Deadline);
            var auth = GetAuth(member);
            if (verified is null || verified != auth.FindPasswordStamp(request.Name))
            {
                await CheckPasswordAsync(auth, GetKnownPasswords(member), request, context);
                verified = auth.FindPasswordStamp(request.Name);
            }

            if (ConnectionAccount.Identify(context.GetHttpContext(), Call.Of(context).Caller, request.Name) is null)
            {
                throw new RpcException(LimitErrors.TooManyCalls);
            }

            var token = tokens.Issue(auth, request.Name);
            if (token.Grant is null)
            {
                return new() { Header = member.CompleteHeader(null), Token = token.Text };
            }

            // If the revision is old, the password may have changed.
            var result = await writes.ProposeAsync(member.Node, new Command { GrantToken = token.Grant }, context.GetHttpContext());
            if (result.Error != AuthError.OldRevision)
            {
                RpcErrors.ThrowIfError(result.Error);
                return new() { Header = member.CompleteHeader(((AuthenticateResponse)result.Response!).Header), Token = token.Text };
            }
        }
    }

    public override async Task<AuthUserAddResponse> UserAdd(AuthUserAddRequest request, ServerCallContext context)
    {
        var hash = request.Options is { NoPassword: true } ? "" : await HashAsync(request.Password, context);
        request.Password = "";
        request.HashedPassword = hash;
        return await ChangeAsync<AuthUserAddResponse>(
            new Command { AuthUserAdd = request }, context, static (response, header) => response.Header = header);
    }

    public override async Task<AuthUserGetResponse> UserGet(AuthUserGetRequest request, ServerCallContext context)
    {
        var (member, auth, identity) = await ReadAsync(context);
        if (auth.CheckRoot(identity) is { } rejection && identity?.User != request.Name)
        {
            throw RpcErrors.Create(rejection);
        }

        var user = auth.FindUser(request.Name) ?? throw RpcErrors.Create(AuthError.UserNotFound);
        return new AuthUserGetResponse { Header = member.CompleteHeader(null), Roles = { user.Roles } };
    }

    public override Task<AuthUserListResponse> UserList(AuthUserListRequest request, ServerCallContext context)
    {
        var member = host.Require();
        return Task.FromResult(new AuthUserListResponse { Header = member.CompleteHeader(null), Users = { GetAuth(member).Users } });
    }

    public override Task<AuthUserDeleteResponse> UserDelete(AuthUserDeleteRequest request, ServerCallContext context) =>
        ChangeAsync<AuthUserDeleteResponse>(
            new Command { AuthUserDelete = request }, context, static (response, header) => response.Header = header);

    /// <summary>
    /// Changes a user's password. As in etcd, a request without a password sets its hash, and an empty hash disables password login for the
    /// user. Unlike in etcd, the current password changes nothing, so the user stays logged in.
    /// </summary>
    public override async Task<AuthUserChangePasswordResponse> UserChangePassword(
        AuthUserChangePasswordRequest request, ServerCallContext context)
    {
        var member = host.Require();
        if (await IsCurrentPasswordAsync(member, request, context))
        {
            return new() { Header = member.CompleteHeader(null) };
        }

        return await ChangePasswordAsync(request, permitsPassword: false, context);
    }

    /// <summary>Changes a user's password only if it differs, and returns whether it did.</summary>
    public async Task<bool> EnsurePasswordAsync(string name, string password, ServerCallContext context)
    {
        var member = host.Require();
        var user = GetAuth(member).FindUser(name) ?? throw RpcErrors.Create(AuthError.UserNotFound);
        var request = new AuthUserChangePasswordRequest { Name = name, Password = password };
        if (await IsCurrentPasswordAsync(member, request, context))
        {
            return false;
        }

        await ChangePasswordAsync(request, permitsPassword: user.NoPassword, context);
        return true;
    }

    public override Task<AuthUserGrantRoleResponse> UserGrantRole(AuthUserGrantRoleRequest request, ServerCallContext context) =>
        ChangeAsync<AuthUserGrantRoleResponse>(
            new Command { AuthUserGrantRole = request }, context, static (response, header) => response.Header = header);

    public override Task<AuthUserRevokeRoleResponse> UserRevokeRole(AuthUserRevokeRoleRequest request, ServerCallContext context) =>
        ChangeAsync<AuthUserRevokeRoleResponse>(
            new Command { AuthUserRevokeRole = request }, context, static (response, header) => response.Header = header);

    public override Task<AuthRoleAddResponse> RoleAdd(AuthRoleAddRequest request, ServerCallContext context) =>
        ChangeAsync<AuthRoleAddResponse>(
            new Command { AuthRoleAdd = request }, context, static (response, header) => response.Header = header);

    public override async Task<AuthRoleGetResponse> RoleGet(AuthRoleGetRequest request, ServerCallContext context)
    {
        var (member, auth, identity) = await ReadAsync(context);
        if (auth.CheckRoot(identity) is { } rejection && auth.FindUser(identity?.User ?? "")?.Roles.Contains(request.Role) != true)
        {
            throw RpcErrors.Create(rejection);
        }

        return new AuthRoleGetResponse
        {
            Header = member.CompleteHeader(null),
            Perm = { auth.PermissionsOf(request.Role) ?? throw RpcErrors.Create(AuthError.RoleNotFound) },
        };
    }

    public override Task<AuthRoleListResponse> RoleList(AuthRoleListRequest request, ServerCallContext context)
    {
        var member = host.Require();
        return Task.FromResult(new AuthRoleListResponse { Header = member.CompleteHeader(null), Roles = { GetAuth(member).Roles } });
    }

    public override Task<AuthRoleDeleteResponse> RoleDelete(AuthRoleDeleteRequest request, ServerCallContext context) =>
        ChangeAsync<AuthRoleDeleteResponse>(
            new Command { AuthRoleDelete = request }, context, static (response, header) => response.Header = header);

    public override Task<AuthRoleGrantPermissionResponse> RoleGrantPermission(
        AuthRoleGrantPermissionRequest request, ServerCallContext context) =>
        ChangeAsync<AuthRoleGrantPermissionResponse>(
            new Command { AuthRoleGrantPermission = request }, context, static (response, header) => response.Header = header);

    public override Task<AuthRoleRevokePermissionResponse> RoleRevokePermission(
        AuthRoleRevokePermissionRequest request, ServerCallContext context) =>
        ChangeAsync<AuthRoleRevokePermissionResponse>(
            new Command { AuthRoleRevokePermission = request }, context, static (response, header) => response.Header = header);

    private async Task<TResponse> ChangeAsync<TResponse>(
        Command command, ServerCallContext context, Action<TResponse, ResponseHeader> complete)
        where TResponse : class, IMessage
    {
        var member = host.Require();
        RpcErrors.ThrowIfError(RequestValidator.ValidateSize(command, options.MaxRequestBytes));
        var response = await proposer.ProposeAsync<TResponse>(member, command, context);
        complete(response, member.CompleteHeader(null));
        return response;
    }

    private async Task<AuthUserChangePasswordResponse> ChangePasswordAsync(
        AuthUserChangePasswordRequest request, bool permitsPassword, ServerCallContext context)
    {
        if (request.Password.Length > 0)
        {
            request.HashedPassword = await HashAsync(request.Password, context);
            request.Password = "";
        }

        var command = new Command { AuthUserChangePassword = request, PermitsPassword = permitsPassword };
        return await ChangeAsync<AuthUserChangePasswordResponse>(command, context, static (response, header) => response.Header = header);
    }

    /// <summary>Whether the user already has the requested password. The result is linearizable.</summary>
    /// <remarks>
    /// The <see cref="Calls.Methods.MethodTable"/> must have required the root role, or the duration would let anyone test passwords.
    /// </remarks>
    private async Task<bool> IsCurrentPasswordAsync(RunningMember member, AuthUserChangePasswordRequest request, ServerCallContext context)
    {
        var user = GetAuth(member).FindUser(request.Name);
        if (user is null || !await MatchesAsync(member, user, request, context))
        {
            return false;
        }

        // A hash can wait long for its turn. Meanwhile, the password may have changed, or the caller may have lost its access.
        var (_, auth, identity) = await ReadAsync(context);
        RpcErrors.ThrowIfError(auth.CheckRoot(identity));
        return auth.FindUser(request.Name)?.PasswordHash == user.PasswordHash;
    }

    private async Task<bool> MatchesAsync(
        RunningMember member, UserRecord user, AuthUserChangePasswordRequest request, ServerCallContext context)
    {
        if (request.Password.Length == 0)
        {
            return request.HashedPassword == user.PasswordHash.ToBase64();
        }

        if (user.PasswordHash.IsEmpty || PasswordHashing.IsTooLong(request.Password))
        {
            return false;
        }

        return await passwords.MatchesAsync(
            request.Password, user, GetKnownPasswords(member), Call.Of(context).Caller, login: null, context.CancellationToken);
    }

    /// <summary>Returns the current users and roles, along with the caller's identity.</summary>
    private async Task<(RunningMember Member, AuthState Auth, AuthIdentity? Identity)> ReadAsync(ServerCallContext context)
    {
        var member = host.Require();
        await member.Node.ReadBarrierAsync(Call.Of(context).Deadline);
        var identity = await callers.AuthenticateAsync(member, context);
        using var view = member.Store.OpenView();
        return (member, view.Auth, identity);
    }

    /// <summary>
    /// Returns the current users and roles without keeping the view open. If a queued login held a view, it would delay the removal of
    /// compacted versions.
    /// </summary>
    private static AuthState GetAuth(RunningMember member)
    {
        using var view = member.Store.OpenView();
        return view.Auth;
    }

    private KnownPasswords GetKnownPasswords(RunningMember member) => _known.GetOrAdd(member.Store, static store => new(store));

    /// <summary>
    /// Verifies the password. Failed logins are logged only for existing users, because people sometimes type their password into the user
    /// name field.
    /// </summary>
    private async Task CheckPasswordAsync(AuthState auth, KnownPasswords known, AuthenticateRequest request, ServerCallContext context)
    {
        var rejection = await PasswordCheck.RunAsync(auth, passwords, known, request, Call.Of(context), context.CancellationToken);
        if (rejection == AuthError.Failed && auth.FindUser(request.Name) is not null)
        {
            logger.WrongPassword(request.Name);
        }

        RpcErrors.ThrowIfError(rejection);
    }

    private async Task<string> HashAsync(string password, ServerCallContext context) =>
        await passwords.HashAsync(password, Call.Of(context).Caller, context.CancellationToken)
        ?? throw new RpcException(PasswordTooLong);
}
