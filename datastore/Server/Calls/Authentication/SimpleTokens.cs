// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Raft.KeyValue.Auth;
using Raft.Node;
using Raft.Protocol.V1;
using Raft.Serving;

namespace Raft.Server.Calls.Authentication;

/// <summary>Issues and reads simple tokens. A token consists of a proof, a secret and the name of its user.</summary>
/// <remarks>
/// <para>
/// Most calls need a token that is in the <see cref="TokenTable"/>. A member gives the same token to all logins of a user within a
/// tenth of the tokens' lifetime, so that the size of the table does not depend on the number of logins.
/// </para>
/// <para>
/// The renewal of a lease needs only the proof, which every member can verify for as long as the user keeps its password. Other calls must
/// not rely on the proof: its key is the hash of the password, which is also in backups.
/// </para>
/// </remarks>
/// <param name="ttl">The idle time after which a token expires.</param>
internal sealed class SimpleTokens(TimeSpan ttl, TimeProvider time) : ITokens
{
    private const int ProofBytes = 16;
    private const int SecretBytes = 16;
    private const int PeriodsPerTtl = 10;

    private readonly byte[] _secretKey = RandomNumberGenerator.GetBytes(HMACSHA256.HashSizeInBytes);

    public IssuedToken Issue(AuthState auth, string user)
    {
        var token = Create(auth, user);
        var grant = new TokenGrant
        {
            User = user,
            TokenHash = TokenTable.HashOf(token),
            AuthRevision = auth.Revision,
            PasswordStamp = auth.FindPasswordStamp(user)!.Value,
        };
        return new(token, grant);
    }

    public async ValueTask<AuthIdentity?> IdentifyAsync(Node.Node node, string token)
    {
        if (node.Store.FindIdentity(token, ttl) is { } known)
            return known;
        try
        {
            // The token may have been issued so recently that this member has not applied the log entry for it yet.
            await node.ReadBarrierAsync();
        }
        catch (RequestRejectedException)
        {
            return null;
        }

        return node.Store.FindIdentity(token, ttl);
    }

    public ValueTask<AuthIdentity?> IdentifyRenewerAsync(ConcurrentStore store, string token) =>
        new(store.FindIdentity(token, ttl) ?? Verify(store.Auth, token));

    public string? FindUser(ConcurrentStore store, string token) => store.Tokens.FindUser(token, ttl);

    /// <summary>Each lookup extends the lifetime of a token.</summary>
    public void MarkUsed(ConcurrentStore store, string token) => FindUser(store, token);

    private string Create(AuthState auth, string user)
    {
        // Each change that revokes tokens also raises the auth revision, so no login brings a revoked token back.
        var period = (long)(time.GetElapsedTime(0) * PeriodsPerTtl / ttl);
        var occasion = Encoding.UTF8.GetBytes($"{period}/{auth.Revision}/{auth.FindPasswordStamp(user)}/{user}");
        var secret = HMACSHA256.HashData(_secretKey, occasion).AsSpan(0, SecretBytes);
        byte[] body = [.. secret, .. Encoding.UTF8.GetBytes(user)];
        return Base64Url.EncodeToString([.. Prove(auth.FindUser(user)!, body), .. body]);
    }

    /// <summary>Returns the user of a token that has been issued for its current password, at any time. Otherwise, returns null.</summary>
    private static AuthIdentity? Verify(AuthState auth, string token)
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
