// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.KeyValue.Auth;
using Raft.Server.Settings;

namespace Raft.Server.Calls.Authentication;

/// <summary>
/// Implements <c>--require-auth</c>. While authentication is off, every caller has full access. The gate then admits only callers with a
/// verified certificate, so that an administrator can enable authentication before other clients get in.
/// </summary>
internal sealed class AuthGate(ServerOptions options)
{
    public static readonly Status Closed = new((StatusCode)AuthError.Closed.Kind, AuthError.Closed.Message);

    public bool IsUsed => options.RequiresAuth;

    /// <param name="auth">The member's users and roles, or null if it is not running.</param>
    /// <param name="context">The request, or null to disregard its certificate.</param>
    public bool Admits(AuthState? auth, HttpContext? context) =>
        !IsUsed || auth is { IsEnabled: true } || context?.Connection.ClientCertificate is not null;
}
