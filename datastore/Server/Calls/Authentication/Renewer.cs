// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Auth;
using Raft.Node;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server.Calls.Wire;

namespace Raft.Server.Calls.Authentication;

/// <summary>
/// Renews leases in the name of the caller of one stream. Clients renew for months without logging in again, so their token counts even
/// after it has expired. The leader checks the user's current password and permissions. Thread-safe.
/// </summary>
/// <param name="address">The caller's address, for the log.</param>
/// <param name="token">The caller's token, or null.</param>
/// <param name="certified">The user that the caller's certificate names, or null.</param>
/// <param name="needsAuthentication">Whether <c>--require-auth</c> refuses this caller while authentication is off.</param>
internal sealed class Renewer(
    Node.Node node, ITokens tokens, RenewalLog log, string address, string? token, AuthIdentity? certified, bool needsAuthentication)
{
    private static readonly AuthIdentity Anonymous = new();

    /// <summary>The user of the token. Null as long as that has not been verified.</summary>
    private volatile AuthIdentity? _identity;

    private volatile bool _hasRenewed;

    /// <summary>The caller's name, or null if it is unknown.</summary>
    public string? User => token is null ? certified?.User : _identity?.User;

    /// <exception cref="CommandRejectedException">The caller may not renew the lease.</exception>
    public async Task<LeaseKeepAliveResponse> RenewAsync(LeaseKeepAliveRequest request)
    {
        if (needsAuthentication && !node.Store.Auth.IsEnabled)
        {
            log.Add(request.ID, User, address, AuthError.Closed);
            throw RpcErrors.Create(AuthError.Closed);
        }

        try
        {
            var renewal = token is null ? node.RenewLeaseAsync(request, certified ?? Anonymous) : RenewWithTokenAsync(request, token);
            var response = await renewal;
            _hasRenewed = true;
            return response;
        }
        catch (CommandRejectedException rejection)
        {
            log.Add(request.ID, User, address, rejection.Error);
            if (_hasRenewed && rejection.Error != AuthError.PermissionDenied)
                throw RpcErrors.LogInAgain();
            throw;
        }
    }

    private async Task<LeaseKeepAliveResponse> RenewWithTokenAsync(LeaseKeepAliveRequest request, string token)
    {
        // As in etcd, a renewal keeps a token from expiring.
        tokens.MarkUsed(node.Store, token);
        if (await IdentifyAsync(token) is { } identity)
            return await node.RenewLeaseAsync(request, identity);
        try
        {
            // While authentication is off, any token is ignored.
            return await node.RenewLeaseAsync(request, Anonymous);
        }
        catch (CommandRejectedException)
        {
            // This member may not have applied the user's password yet.
            await node.ReadBarrierAsync();
            identity = await IdentifyAsync(token) ?? throw new CommandRejectedException(AuthError.InvalidToken);
            return await node.RenewLeaseAsync(request, identity);
        }
    }

    private async ValueTask<AuthIdentity?> IdentifyAsync(string token) =>
        _identity ??= await tokens.IdentifyRenewerAsync(node.Store, token);
}
