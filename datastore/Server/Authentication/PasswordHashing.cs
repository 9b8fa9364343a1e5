// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Text;
using BCrypt.Net;
using Raft.Server.Limits;
using Raft.Server.Options;
using Bcrypt = BCrypt.Net.BCrypt;

namespace Raft.Server.Authentication;

/// <summary>
/// Hashes passwords with bcrypt, as etcd does. A hash takes about 100 ms of CPU time at the default cost, so only a few are computed
/// concurrently, and clients are served round-robin.
/// </summary>
/// <param name="queuedMax">The maximum number of queued hash operations.</param>
internal sealed class PasswordHashing(int bcryptCost, Func<string, string, bool> matches, int queuedMax = PasswordHashing.QueueLengthMin)
{
    /// <summary>
    /// Maximum length of a password, in bytes. bcrypt ignores any bytes beyond this limit, so longer passwords are rejected, as in etcd.
    /// </summary>
    private const int PasswordBytesMax = 72;

    private const int QueueLengthMin = 256;

    private const int Ipv6PrefixBytes = 8;

    private readonly WeightedTurns _turns = new(Math.Max(1, Environment.ProcessorCount / 2));
    private readonly Backlog _backlog = new(queuedMax, LimitErrors.TooManyLogins);

    /// <summary>
    /// A well-formed dummy hash with the configured cost. Passwords for unknown users are checked against this hash, so that timing does
    /// not reveal which users exist.
    /// </summary>
    private readonly string _unknownUsersHash = $"$2a${bcryptCost:00}${new string('.', 53)}";

    /// <summary>etcd's client logs in for each stream, so a whole fleet can be waiting. It must leave most calls to others.</summary>
    public PasswordHashing(ServerOptions options)
        : this(options.BcryptCost, Matches, Math.Max(QueueLengthMin, options.OpenCallsMax / 4))
    {
    }

    /// <summary>
    /// Returns the base64-encoded bcrypt hash, which is the format used in etcd requests. Returns null if the password is too long.
    /// </summary>
    /// <param name="client">The client's address.</param>
    /// <param name="cancellation">Removes the operation from the queue.</param>
    /// <exception cref="Grpc.Core.RpcException">Too many hashes are pending.</exception>
    public async Task<string?> HashAsync(string password, IPAddress? client, CancellationToken cancellation) =>
        Encoding.UTF8.GetByteCount(password) > PasswordBytesMax
            ? null
            : Convert.ToBase64String(Encoding.ASCII.GetBytes(
                await RunAsync(GetClientKey(client), () => Bcrypt.HashPassword(password, bcryptCost), cancellation)));

    /// <summary>Whether the password is correct.</summary>
    /// <param name="hash">
    /// The user's password hash, or empty if the user does not exist or has no password. The check takes the same time in either case, so
    /// that its timing does not reveal which users exist.
    /// </param>
    /// <param name="client">The client's address.</param>
    /// <param name="cancellation">Removes the operation from the queue.</param>
    /// <exception cref="Grpc.Core.RpcException">Too many hashes are pending.</exception>
    public async Task<bool> MatchesAsync(string password, ReadOnlyMemory<byte> hash, IPAddress? client, CancellationToken cancellation)
    {
        var text = hash.IsEmpty ? _unknownUsersHash : Encoding.ASCII.GetString(hash.Span);
        return await RunAsync(GetClientKey(client), () => matches(password, text), cancellation) && !hash.IsEmpty;
    }

    /// <summary>Computes a hash on its own thread, so that it does not occupy the thread pool.</summary>
    private async Task<T> RunAsync<T>(string client, Func<T> hash, CancellationToken cancellation)
    {
        using var turn = await _backlog.WaitAsync(client, bytes: 0, ended => _turns.TakeAsync(client, cost: 1, ended), cancellation);
        return await Task.Factory.StartNew(hash, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    /// <summary>
    /// Returns the key that identifies a client in the queue. IPv6 clients are grouped by /64 prefix, because a single host can usually use
    /// every address in that prefix.
    /// </summary>
    private static string GetClientKey(IPAddress? address) => address switch
    {
        null => "",
        { IsIPv4MappedToIPv6: true } => address.MapToIPv4().ToString(),
        { AddressFamily: System.Net.Sockets.AddressFamily.InterNetworkV6 } =>
            Convert.ToHexString(address.GetAddressBytes(), 0, Ipv6PrefixBytes),
        _ => address.ToString(),
    };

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
