// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Client.Settings;
using Raft.Protocol.Etcd;

namespace Raft.Client;

/// <summary>The token of a user, for any member of a cluster. Thread-safe.</summary>
/// <param name="candidates">
/// The credentials, and any that are tried if the cluster rejects them. They are read for each login, so that a changed password takes
/// effect without a restart.
/// </param>
public sealed class PasswordLogin(params Func<(string User, string Password)>[] candidates)
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <summary>Work can outlast a token, which expires after five minutes by default.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);

    /// <summary>From this age on, a token is replaced while it is still in use, so that a slow login delays no call.</summary>
    private static readonly TimeSpan RenewalAge = TimeSpan.FromSeconds(45);

    private volatile Token? _token;
    private volatile int _current;

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Whether a byte order mark or a carriage return was removed from the credentials, which etcdctl would keep.</summary>
    public bool IsTrimmed { get; init; }

    /// <summary>The credentials that the next login tries first.</summary>
    public (string User, string Password) Credentials => candidates[_current]();

    /// <summary>Makes the next call log in again. A member forgets its tokens when it restarts.</summary>
    public void Forget() => _token = null;

    /// <summary>Makes the next call log in with the last of the candidates.</summary>
    public void SwitchToLast() => (_current, _token) = (candidates.Length - 1, null);

    /// <summary>Logs in for a call on a connection that does not do so by itself.</summary>
    public async Task AddTokenAsync(Metadata headers, Auth.AuthClient member, CancellationToken cancellation)
    {
        if (await LogInAsync(member).WaitAsync(cancellation) is { } token)
            headers.Add("token", token.Text);
    }

    /// <summary>Adds the token to the calls to one member. As with etcdctl, a user does no harm while authentication is off.</summary>
    /// <remarks>These calls share one login, which outlasts their deadlines. Otherwise, a slow login would never complete.</remarks>
    internal AsyncAuthInterceptor CreateInterceptor(Func<Auth.AuthClient> member)
    {
        var (turn, login) = (new Lock(), Task.FromResult<Token?>(null));
        return async (call, headers) =>
        {
            if (call.MethodName == nameof(Auth.AuthClient.Authenticate))
                return;

            var token = _token;
            var age = token is null ? TimeSpan.MaxValue : Time.GetElapsedTime(token.IssuedAt);
            if (age > RenewalAge)
            {
                Task<Token?> shared;
                lock (turn)
                    shared = login = login.IsCompleted ? LogInAsync(member()) : login;
                token = age > Lifetime ? await shared.WaitAsync(call.CancellationToken) : token;
            }

            if (token is not null)
                headers.Add("token", token.Text);
        };
    }

    /// <summary>The quotes around NAME:PASSWORD end up in both parts.</summary>
    private static bool HasStrayCharacters(string user, string password) =>
        new[] { user, password, $"{user}:{password}" }.Any(static text => SettingText.Clean(text) != text);

    private async Task<Token?> LogInAsync(Auth.AuthClient member)
    {
        for (var (index, attempt) = (_current, 1); ; (index, attempt) = ((index + 1) % candidates.Length, attempt + 1))
        {
            var (user, password) = candidates[index]();
            try
            {
                var login = await member.AuthenticateAsync(new() { Name = user, Password = password }, deadline: DateTime.UtcNow + Timeout);
                _current = index;
                return _token = new(login.Token, Time.GetTimestamp());
            }
            catch (RpcException error) when (error.IsAuthenticationOff())
            {
                return _token = null;
            }
            catch (RpcException error) when (error.IsDenied() && attempt < candidates.Length)
            {
                // The next candidate may have the current password.
            }
            catch (RpcException error) when (error.IsDenied() && FindRemedy(user, password) is { } remedy)
            {
                throw new RpcException(new(error.StatusCode, $"{error.Status.Detail}; {remedy}"), error.Trailers);
            }
        }
    }

    private string? FindRemedy(string user, string password)
    {
        if (HasStrayCharacters(user, password))
            return "quotes, spaces and line breaks around the user or the password count as part of it, so remove them";
        return IsTrimmed
            ? "a carriage return or a byte order mark was removed from the login; if it belongs to the stored password, set one without it"
            : null;
    }

    private sealed record Token(string Text, long IssuedAt);
}
