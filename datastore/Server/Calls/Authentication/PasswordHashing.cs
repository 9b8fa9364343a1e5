// SPDX-License-Identifier: Apache-2.0

using System.Text;
using BCrypt.Net;
using Google.Protobuf;
using Raft.Protocol.V1;
using Raft.Server.Calls.Wire;
using Raft.Server.Limits;
using Raft.Server.Settings;
using Bcrypt = BCrypt.Net.BCrypt;

namespace Raft.Server.Calls.Authentication;

/// <summary>
/// Hashes passwords with bcrypt, as etcd does. A hash takes about 100 ms of CPU time at the default cost, so only a few are computed
/// concurrently, and addresses take turns.
/// </summary>
internal sealed class PasswordHashing(int bcryptCost, Func<string, string, bool> matches, LimitTable limits, TimeProvider time)
{
    /// <summary>
    /// Maximum length of a password, in bytes. bcrypt ignores any bytes beyond this limit, so longer passwords are rejected, as in etcd.
    /// </summary>
    private const int PasswordBytesMax = 72;

    private readonly FairLimiter _hashes = new(limits.PasswordHashes);

    /// <summary>etcd's client logs in for each stream, so a whole fleet can be waiting. It must leave most calls to others.</summary>
    private readonly WaitingRoom _waiting = new(limits.WaitingLogins);

    /// <summary>
    /// Has a well-formed dummy hash with the configured cost. Passwords for unknown users are checked against this hash, so that timing
    /// does not reveal which users exist.
    /// </summary>
    private readonly UserRecord _unknownUser =
        new() { PasswordHash = ByteString.CopyFromUtf8($"$2a${bcryptCost:00}${new string('.', 53)}") };

    /// <summary>The durations of the last two hashes. Concurrent hashes can overwrite each other's, which does no harm.</summary>
    private TimeSpan _last, _previous;

    public PasswordHashing(ServerOptions options, LimitTable limits, TimeProvider time)
        : this(options.BcryptCost, Matches, limits, time)
    {
    }

    public static bool IsTooLong(string password) => Encoding.UTF8.GetByteCount(password) > PasswordBytesMax;

    /// <summary>
    /// Returns the base64-encoded bcrypt hash, which is the format used in etcd requests. Returns null if the password is too long.
    /// </summary>
    /// <param name="cancellation">Removes the operation from the queue.</param>
    /// <exception cref="Grpc.Core.RpcException">Too many hashes are pending.</exception>
    public async Task<string?> HashAsync(string password, Caller caller, CancellationToken cancellation)
    {
        if (IsTooLong(password))
        {
            return null;
        }

        using var turn = await WaitForTurnAsync(caller, cancellation);
        var hash = await RunAsync(() => Bcrypt.HashPassword(password, bcryptCost));
        return Convert.ToBase64String(Encoding.ASCII.GetBytes(hash));
    }

    /// <summary>Whether the password is correct.</summary>
    /// <param name="user">
    /// Null if the user does not exist. A failed check takes the same time then, and for a user without a password, so that its timing
    /// does not reveal which users exist.
    /// </param>
    /// <param name="login">The deadline of a login. Null for other calls, which are never refused for lack of time.</param>
    /// <param name="cancellation">Removes the operation from the queue.</param>
    /// <exception cref="Grpc.Core.RpcException">Too many hashes are pending.</exception>
    public async Task<bool> MatchesAsync(
        string password, UserRecord? user, KnownPasswords known, Caller caller, CallDeadline? login, CancellationToken cancellation)
    {
        using var turn = await WaitForTurnAsync(caller, cancellation);

        // Under overload, the oldest login is about to time out. If each hash went to such a login, none would complete.
        if (_hashes.HasWaiters && login?.Remaining < _last + _previous)
        {
            throw _hashes.Limit.Refuse(caller, LimitErrors.TooManyLogins);
        }

        // From here on, a wrong password always costs a hash. Any earlier, a wait or a refusal would reveal a wrong guess for free.
        var record = user is { PasswordHash.IsEmpty: false } ? user : _unknownUser;
        if (known.Contains(record, password))
        {
            return true;
        }

        var hash = Encoding.ASCII.GetString(record.PasswordHash.Span);
        var isMatch = await RunAsync(() => matches(password, hash));
        if (!isMatch || ReferenceEquals(record, _unknownUser))
        {
            return false;
        }

        known.Add(record, password);
        return true;
    }

    private async Task<IDisposable> WaitForTurnAsync(Caller caller, CancellationToken cancellation) => await _waiting.HoldPlaceAsync(
        caller, amount: 1, LimitErrors.TooManyLogins, ended => _hashes.AcquireAsync(caller, amount: 1, ended), cancellation);

    /// <summary>Computes a hash on its own thread, so that it does not occupy the thread pool.</summary>
    private async Task<T> RunAsync<T>(Func<T> hash)
    {
        var started = time.GetTimestamp();
        var result = await Task.Factory.StartNew(hash, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        (_previous, _last) = (_last, time.GetElapsedTime(started));
        return result;
    }

    private static bool Matches(string password, string hash)
    {
        try
        {
            return Bcrypt.Verify(password, hash);
        }
        catch (Exception error) when (error is SaltParseException or ArgumentException or FormatException)
        {
            return false;
        }
    }
}
