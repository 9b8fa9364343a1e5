// SPDX-License-Identifier: Apache-2.0

using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Raft.Client.Connections;
using Raft.KeyValue.Auth;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server.Calls.Methods;
using Raft.Server.Calls.Wire;
using Raft.Server.Lifecycle.Running;
using Raft.Server.Limits;
using Raft.Server.Settings;

namespace Raft.Server.Calls.Authentication;

/// <summary>
/// Identifies the user who sent a request, based on the auth token or the common name in the client certificate. The store checks
/// permissions later: when a write is applied, or against the view that serves a read.
/// </summary>
internal sealed class CallerAuthenticator(ServerOptions options, AuthGate gate, ITokens tokens, RenewalLog renewalLog)
{
    /// <summary>The metadata key in which gRPC clients send their token.</summary>
    private const string TokenKey = "token";

    /// <summary>The metadata key in which JSON gateway clients send their token.</summary>
    private const string GatewayTokenKey = "authorization";

    private const string BearerScheme = "Bearer ";

    /// <summary>
    /// Caches the common names of client certificates. Parsing a certificate for each request would be the slowest step of authentication.
    /// </summary>
    private readonly ConditionalWeakTable<X509Certificate2, string> _commonNames = [];

    /// <summary>Returns the user who sent the request, or null if the user is unknown or authentication is disabled.</summary>
    /// <exception cref="RpcException">UNAUTHENTICATED: the token is invalid.</exception>
    public ValueTask<AuthIdentity?> AuthenticateAsync(RunningMember member, HttpContext context) =>
        IsEnabled(member, context) ? ResolveAsync(member, context) : default;

    /// <inheritdoc cref="AuthenticateAsync(RunningMember, HttpContext)"/>
    public ValueTask<AuthIdentity?> AuthenticateAsync(RunningMember member, ServerCallContext context) =>
        AuthenticateAsync(member, context.GetHttpContext());

    /// <summary>
    /// Rejects users without the root role, based on this member's local state. Accepts all callers while authentication is disabled.
    /// </summary>
    /// <exception cref="RpcException">The caller does not have the root role.</exception>
    public async ValueTask RequireRootAsync(RunningMember member, ServerCallContext context)
    {
        if (IsEnabled(member, context.GetHttpContext()))
        {
            var identity = await ResolveAsync(member, context.GetHttpContext());
            RpcErrors.ThrowIfError(member.Store.Auth.CheckRoot(identity));
        }
    }

    /// <summary>
    /// Rejects callers that are not known users, based on this member's local state. Accepts all callers while authentication is disabled.
    /// </summary>
    /// <exception cref="RpcException">The caller is not a known user.</exception>
    public async ValueTask RequireUserAsync(RunningMember member, ServerCallContext context)
    {
        if (IsEnabled(member, context.GetHttpContext()))
        {
            var identity = await ResolveAsync(member, context.GetHttpContext());
            RpcErrors.ThrowIfError(member.Store.Auth.CheckUser(identity));
        }
    }

    /// <summary>Returns the login of a caller that has passed a check against the given state. Later checks need no token.</summary>
    /// <param name="identity">The result of <see cref="AuthenticateAsync(RunningMember, HttpContext)"/>.</param>
    public LastingLogin CreateLastingLogin(RunningMember member, AuthIdentity? identity, AuthState auth, HttpContext context)
    {
        var needsAuthentication = !gate.Admits(auth: null, context);

        // A certificate also counts while authentication is off, so that its streams continue when that is enabled.
        if (FindToken(context) is null)
            return new(FindCertified(member, context)?.User, PasswordStamp: 0, needsAuthentication);
        if (identity is null)
            return new(User: null, PasswordStamp: 0, needsAuthentication);
        var stamp = identity.HasPasswordStamp ? identity.PasswordStamp : auth.FindPasswordStamp(identity.User);
        return new(identity.User, stamp ?? 0, needsAuthentication);
    }

    /// <summary>Keeps a caller logged in for the rest of its call, even if its token expires.</summary>
    /// <exception cref="RpcException">UNAUTHENTICATED: the token is invalid.</exception>
    public async ValueTask KeepLoginAsync(RunningMember member, ServerCallContext context)
    {
        var identity = await AuthenticateAsync(member, context);
        Call.Of(context).Login ??= CreateLastingLogin(member, identity, member.Store.Auth, context.GetHttpContext());
    }

    /// <summary>Returns the caller of a stream of renewals. It can outlive the context.</summary>
    public Renewer CreateRenewer(RunningMember member, HttpContext context) => new(
        member.Node, tokens, renewalLog, Call.Of(context).Caller.Host, FindToken(context), FindCertified(member, context),
        needsAuthentication: !gate.Admits(auth: null, context));

    /// <summary>Returns the user whose account a call is charged to, or null. It never waits, and grants no access.</summary>
    public string? FindUser(RunningMember? member, HttpContext context)
    {
        if (member is not { Store.Auth.IsEnabled: true })
        {
            return null;
        }

        if (FindToken(context) is not { } token)
        {
            return Call.Of(context).IsJson ? null : FindCertified(member, context)?.User;
        }

        return tokens.FindUser(member.Store, token);
    }

    /// <summary>
    /// Describes a caller for the audit log, whether or not its method has asked who it is. A certificate counts even if authentication is
    /// off. A login names its user only if that exists, because people sometimes type their password in its place.
    /// </summary>
    public CallerProof Describe(RunningMember? member, HttpContext context)
    {
        var call = Call.Of(context);
        var auth = member?.Store.Auth;
        var certified = call.Caller.Certificate is { } certificate ? _commonNames.GetValue(certificate, CommonName.Of) : null;
        if (call.Request is AuthenticateRequest login)
        {
            return new(auth?.FindUser(login.Name)?.Name, "password", certified);
        }

        var hasUsers = call.Policy.Access != Access.Peer && (call.Caller.User is not null || auth is { IsEnabled: true });
        var user = hasUsers ? call.Caller.User ?? FindUser(member, context) : certified;
        return hasUsers && FindCredentials(context) is not null ? new(user, "token", certified)
            : user is null ? new(null, "none", certified)
            : new(user, "certificate");
    }

    /// <summary>Returns the token with which the caller logs in, or null.</summary>
    public static string? FindCredentials(HttpContext context) => context.FindMetadata(TokenKey) ?? context.FindMetadata(GatewayTokenKey);

    private static string? FindToken(HttpContext context) =>
        FindCredentials(context) is var credentials && credentials?.StartsWith(BearerScheme, StringComparison.OrdinalIgnoreCase) == true
            ? credentials[BearerScheme.Length..].TrimStart(' ')
            : credentials;

    /// <summary>Checks the gate again, because authentication may have been disabled since a stream or a slow request passed it.</summary>
    private bool IsEnabled(RunningMember member, HttpContext context)
    {
        var auth = member.Store.Auth;
        return gate.Admits(auth, context) ? auth.IsEnabled : throw new RpcException(AuthGate.Closed);
    }

    private async ValueTask<AuthIdentity?> ResolveAsync(RunningMember member, HttpContext context)
    {
        var call = Call.Of(context);
        var identity = call.Login is { } login ? login.Identify(member.Store.Auth) : await IdentifyAsync(member, context);
        call.Caller.User = identity?.User;
        if (gate.Admits(auth: null, context))
        {
            return identity;
        }

        // Permissions are checked later, when authentication may be off.
        return identity is null
            ? throw RpcErrors.Create(AuthError.UserEmpty)
            : new(identity) { NeedsAuthentication = true };
    }

    private async ValueTask<AuthIdentity?> IdentifyAsync(RunningMember member, HttpContext context) => FindToken(context) is { } token
        ? await tokens.IdentifyAsync(member.Node, token) ?? throw RpcErrors.Create(AuthError.InvalidToken)
        : FindCertified(member, context);

    private AuthIdentity? FindCertified(RunningMember member, HttpContext context) =>
        options.ClientTls.RequireClientCertificate && FindCommonName(context) is { Length: > 0 } name
            ? new AuthIdentity { User = name, AuthRevision = member.Store.Auth.Revision, PasswordStamp = 0 }
            : null;

    /// <summary>
    /// Returns the common name in the client certificate, or null if there is no certificate. As in etcd, the JSON gateway does not forward
    /// client certificates.
    /// </summary>
    private string? FindCommonName(HttpContext context) => context.Connection.ClientCertificate is { } certificate
        ? _commonNames.GetValue(certificate, CommonName.Of)
        : null;
}
