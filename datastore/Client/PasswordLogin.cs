// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Protocol.Etcd;

namespace Raft.Client;

/// <summary>The token of one user, for any member of a cluster. Thread-safe; concurrent calls may log in more than once.</summary>
/// <param name="readCredentials">Called for each login, so that a changed password takes effect without a restart.</param>
public sealed class PasswordLogin(Func<(string User, string Password)> readCredentials)
{
    /// <summary>Work can outlast a token, which expires after five minutes by default.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private volatile Token? _token;

    /// <summary>Logs in if necessary. As with etcdctl, a user does no harm while authentication is off.</summary>
    public async Task AddTokenAsync(Metadata headers, Auth.AuthClient member, CancellationToken cancellation)
    {
        if (_token is not { } token || TimeProvider.System.GetElapsedTime(token.IssuedAt) > Lifetime)
        {
            var (user, password) = readCredentials();
            try
            {
                var login = await member.AuthenticateAsync(
                    new() { Name = user, Password = password }, deadline: DateTime.UtcNow + Timeout, cancellationToken: cancellation);
                _token = token = new(login.Token, TimeProvider.System.GetTimestamp());
            }
            catch (RpcException error) when (error.IsAuthenticationOff())
            {
                return;
            }
        }

        headers.Add("token", token.Text);
    }

    /// <summary>Makes the next call log in again. A member forgets its tokens when it restarts.</summary>
    public void Forget() => _token = null;

    private sealed record Token(string Text, long IssuedAt);
}
