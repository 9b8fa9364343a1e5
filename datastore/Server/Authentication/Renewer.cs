// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Auth;
using Raft.Node;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server.Lifecycle;
using Raft.Server.Rpc;

namespace Raft.Server.Authentication;

/// <summary>
/// Renews leases in the name of the caller of one stream. Clients renew for months without logging in again, so their token counts even
/// after it has expired. The leader checks the user's current password and permissions. Thread-safe.
/// </summary>
/// <param name="token">The caller's token, or null.</param>
/// <param name="certified">The user that the caller's certificate names, or null.</param>
/// <param name="needsAuthentication">Whether <c>--require-auth</c> refuses this caller while authentication is off.</param>
internal sealed class Renewer(
    RunningMember member, SignedTokens? signed, TimeSpan tokenTtl, string? token, AuthIdentity? certified, bool needsAuthentication)
{
    private static readonly AuthIdentity Anonymous = new();

    /// <summary>Null as long as the token has not been verified.</summary>
    private volatile AuthIdentity? _identity = token is null ? certified ?? Anonymous : null;

    private volatile bool _hasRenewed;

    /// <summary>The caller's name, or null if it is unknown.</summary>
    public string? User => _identity is { User: { Length: > 0 } user } ? user : null;

    /// <exception cref="CommandRejectedException">The caller may not renew the lease.</exception>
    public async Task<LeaseKeepAliveResponse> RenewAsync(LeaseKeepAliveRequest request)
    {
        if (needsAuthentication && !member.Node.Store.Auth.IsEnabled)
            throw RpcErrors.Create(AuthError.Closed);
        try
        {
            var response = await (token is null ? member.Node.RenewLeaseAsync(request, _identity) : RenewWithTokenAsync(request, token));
            _hasRenewed = true;
            return response;
        }
        catch (CommandRejectedException rejection) when (_hasRenewed && rejection.Error != AuthError.PermissionDenied)
        {
            throw RpcErrors.LogInAgain();
        }
    }

    private async Task<LeaseKeepAliveResponse> RenewWithTokenAsync(LeaseKeepAliveRequest request, string token)
    {
        if (await IdentifyAsync(token) is { } identity)
            return await member.Node.RenewLeaseAsync(request, identity);
        if (signed is null && member.EarlierTokens.MayRenew(token))
            return await member.Node.RenewLeaseAsync(request, renewer: null);
        try
        {
            // While authentication is off, any token is ignored.
            return await member.Node.RenewLeaseAsync(request, Anonymous);
        }
        catch (CommandRejectedException)
        {
            // This member may not have applied the user's password yet.
            await member.Node.ReadBarrierAsync();
            identity = await IdentifyAsync(token) ?? throw new CommandRejectedException(AuthError.InvalidToken);
            return await member.Node.RenewLeaseAsync(request, identity);
        }
    }

    private async ValueTask<AuthIdentity?> IdentifyAsync(string token)
    {
        var store = member.Node.Store;
        if (signed is not null)
            return _identity ??= await signed.ReadForRenewalAsync(token, store.Auth);

        // As in etcd, a renewal keeps a token from expiring, so look it up each time.
        var listed = store.FindIdentity(token, tokenTtl);
        return _identity ??= listed ?? SimpleTokens.Verify(store.Auth, token);
    }
}
