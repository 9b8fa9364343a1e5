// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Raft.KeyValue.Auth;
using Raft.Protocol.V1;

namespace Raft.Serving;

/// <summary>
/// The tokens of authenticated users (etcd: simple tokens). Each member adds a token when it applies the command that grants the token, and
/// revokes the token when the user's password changes. The table is kept in memory only, so clients may have to log in again after a
/// restart. Thread-safe.
/// </summary>
/// <remarks>
/// <para>
/// Like the log, the table stores only token hashes.
/// </para>
/// <para>
/// Lifetimes follow the monotonic clock of this member. The issuer's timestamp matters only for a grant that is applied late, such as after
/// a restart, so that it does not revive an expired token.
/// </para>
/// </remarks>
public sealed class TokenTable
{
    private const int StackBytes = 512;

    private readonly ConcurrentDictionary<UInt128, Token> _tokens = new();

    /// <summary>The owner that a user's valid tokens share, so that a revocation need not find them. Only the writer uses it.</summary>
    private readonly Dictionary<string, Owner> _owners = new(StringComparer.Ordinal);

    private long _currentAtMs = long.MinValue;

    public TimeProvider Time { get; set; } = TimeProvider.System;

    /// <summary>The number of tokens, including expired and revoked ones that have not been removed yet.</summary>
    public int Count => _tokens.Count;

    private long NowMs => (long)Time.GetElapsedTime(0).TotalMilliseconds;

    /// <summary>Returns the hash that is replicated in place of the token itself.</summary>
    public static ByteString HashOf(string token)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        ComputeHash(token, hash);
        return ByteString.CopyFrom(hash);
    }

    /// <summary>
    /// Returns the user that a token belongs to, or null if the token is unknown, revoked or expired. A lookup extends the lifetime of the
    /// token on this member.
    /// </summary>
    /// <param name="token">The token that the client sent.</param>
    /// <param name="ttl">The idle time after which a token expires.</param>
    public string? FindUser(string token, TimeSpan ttl)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        ComputeHash(token, hash);
        var key = KeyOf(hash);
        if (!_tokens.TryGetValue(key, out var found) || found.Owner.IsRevoked)
            return null;
        if (NowMs - found.LastUseMs > ttl.TotalMilliseconds)
        {
            _tokens.TryRemove(key, out _);
            return null;
        }

        found.LastUseMs = NowMs;
        return found.Owner.User;
    }

    /// <summary>Reports that this member has applied all grants so far, so that the following ones are newer.</summary>
    public void MarkCurrent() => Volatile.Write(ref _currentAtMs, NowMs);

    public void RemoveExpired(TimeSpan ttl)
    {
        foreach (var (key, token) in _tokens)
        {
            if (token.Owner.IsRevoked || NowMs - token.LastUseMs > ttl.TotalMilliseconds)
                _tokens.TryRemove(KeyValuePair.Create(key, token));
        }
    }

    internal void Apply(TokenChange change)
    {
        switch (change)
        {
            case TokenChange.Granted grant:
                Add(grant.Token, grant.TimeUnixMs);
                break;
            case TokenChange.UserRevoked revoked:
                Revoke(revoked.User);
                break;
            case TokenChange.AllRevoked:
                Clear();
                break;
        }
    }

    internal void Clear()
    {
        _tokens.Clear();
        _owners.Clear();
    }

    /// <summary>Adds a token. As a precaution, ignores a grant with a truncated hash, because other tokens could match that hash.</summary>
    private void Add(TokenGrant grant, long unixMs)
    {
        if (grant.TokenHash.Length != SHA256.HashSizeInBytes)
            return;
        if (!_owners.TryGetValue(grant.User, out var owner))
            _owners[grant.User] = owner = new Owner(grant.User);
        var ageMs = Math.Max(0, Time.GetUtcNow().ToUnixTimeMilliseconds() - unixMs);
        _tokens[KeyOf(grant.TokenHash.Span)] = new Token(owner, Math.Max(NowMs - ageMs, Volatile.Read(ref _currentAtMs)));
    }

    private void Revoke(string user)
    {
        if (_owners.Remove(user, out var owner))
            owner.Revoke();
    }

    private static void ComputeHash(string token, Span<byte> hash)
    {
        var length = Encoding.UTF8.GetMaxByteCount(token.Length);
        var bytes = length <= StackBytes ? stackalloc byte[length] : new byte[length];
        SHA256.HashData(bytes[..Encoding.UTF8.GetBytes(token, bytes)], hash);
    }

    /// <summary>Returns the first 128 bits of the hash, which are enough to distinguish tokens.</summary>
    private static UInt128 KeyOf(ReadOnlySpan<byte> hash) => BinaryPrimitives.ReadUInt128BigEndian(hash);

    private sealed class Owner(string user)
    {
        private volatile bool _isRevoked;

        public string User => user;

        public bool IsRevoked => _isRevoked;

        public void Revoke() => _isRevoked = true;
    }

    private sealed class Token(Owner owner, long lastUseMs)
    {
        private long _lastUseMs = lastUseMs;

        public Owner Owner => owner;

        public long LastUseMs
        {
            get => Volatile.Read(ref _lastUseMs);
            set => Volatile.Write(ref _lastUseMs, value);
        }
    }
}
