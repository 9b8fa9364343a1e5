// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Raft.KeyValue.Auth;
using Raft.Protocol.V1;

namespace Raft.Server.Authentication;

/// <summary>Creates simple tokens. A token consists of a proof, a secret and the name of its user.</summary>
/// <remarks>
/// <para>
/// Most calls need a token that is in the <see cref="Serving.TokenTable"/>. A member gives the same token to all logins of a user within a
/// tenth of the tokens' lifetime, so that the size of the table does not depend on the number of logins.
/// </para>
/// <para>
/// The renewal of a lease needs only the proof, which every member can verify for as long as the user keeps its password. Other calls must
/// not rely on the proof: its key is the hash of the password, which is also in backups.
/// </para>
/// </remarks>
/// <param name="ttl">The idle time after which a token expires.</param>
internal sealed class SimpleTokens(TimeSpan ttl, TimeProvider time)
{
    private const int ProofBytes = 16;
    private const int SecretBytes = 16;
    private const int PeriodsPerTtl = 10;

    private readonly byte[] _secretKey = RandomNumberGenerator.GetBytes(HMACSHA256.HashSizeInBytes);

    /// <summary>Returns a token for a user whose password has been verified against the given state.</summary>
    public string Issue(AuthState auth, string user)
    {
        // Each change that revokes tokens also raises the auth revision, so no login brings a revoked token back.
        var period = (long)(time.GetElapsedTime(0) * PeriodsPerTtl / ttl);
        var occasion = Encoding.UTF8.GetBytes($"{period}/{auth.Revision}/{auth.FindPasswordStamp(user)}/{user}");
        var secret = HMACSHA256.HashData(_secretKey, occasion).AsSpan(0, SecretBytes);
        byte[] body = [.. secret, .. Encoding.UTF8.GetBytes(user)];
        return Base64Url.EncodeToString([.. Prove(auth.FindUser(user)!, body), .. body]);
    }

    /// <summary>Returns the user of a token that has been issued for its current password, at any time. Otherwise, returns null.</summary>
    public static AuthIdentity? Verify(AuthState auth, string token)
    {
        if (!Base64Url.IsValid(token, out var length) || length <= ProofBytes + SecretBytes)
            return null;
        var bytes = Base64Url.DecodeFromChars(token).AsSpan();
        var body = bytes[ProofBytes..];
        var name = Encoding.UTF8.GetString(body[SecretBytes..]);

        // Any client could compute the proof of a user without a password.
        if (auth.FindUser(name) is not { PasswordHash.IsEmpty: false } user)
            return null;
        return CryptographicOperations.FixedTimeEquals(Prove(user, body), bytes[..ProofBytes])
            ? new() { User = name, AuthRevision = auth.Revision, PasswordStamp = auth.FindPasswordStamp(name)!.Value }
            : null;
    }

    private static ReadOnlySpan<byte> Prove(UserRecord user, ReadOnlySpan<byte> body) =>
        HMACSHA256.HashData(user.PasswordHash.Span, body).AsSpan(0, ProofBytes);
}
