// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Google.Protobuf;
using Raft.KeyValue.Auth;
using Raft.Protocol.V1;
using Raft.Serving;

namespace Raft.Server.Calls.Authentication;

/// <summary>
/// Remembers a keyed digest of each password that bcrypt has accepted, because etcd's Go client logs in again for each stream. Neither the
/// key nor the digests leave the memory. SECURITY.md describes the trade-off.
/// </summary>
internal sealed class KnownPasswords
{
    /// <summary>About 2 MiB of entries.</summary>
    private const int DefaultUsersMax = 10_000;

    private readonly byte[] _key = RandomNumberGenerator.GetBytes(HMACSHA256.HashSizeInBytes);
    private readonly Dictionary<string, Entry> _entries = new(StringComparer.Ordinal);
    private readonly Lock _lock = new();
    private readonly ConcurrentStore _store;
    private readonly int _usersMax;

    public KnownPasswords(ConcurrentStore store, int usersMax = DefaultUsersMax)
    {
        _store = store;
        _usersMax = usersMax;
        store.TokensChanged += DropOutdated;
    }

    public int Count
    {
        get
        {
            lock (_lock)
            {
                return _entries.Count;
            }
        }
    }

    /// <summary>Whether bcrypt has accepted this password for the hash in this record.</summary>
    public bool Contains(UserRecord user, string password)
    {
        var digest = ComputeDigest(user, password);
        lock (_lock)
        {
            return _entries.TryGetValue(user.Name, out var entry) && CryptographicOperations.FixedTimeEquals(entry.Digest, digest);
        }
    }

    public void Add(UserRecord user, string password)
    {
        var entry = new Entry(user.PasswordHash, ComputeDigest(user, password));
        lock (_lock)
        {
            // The password may have changed while bcrypt was running.
            if (!IsCurrent(user.Name, entry))
            {
                return;
            }

            _entries.Remove(user.Name);
            if (_entries.Count >= _usersMax)
            {
                // If more users than that log in one after another, dropping the oldest would make each of them miss.
                var index = RandomNumberGenerator.GetInt32(_entries.Count);
                _entries.Remove(_entries.Keys.ElementAt(index));
            }

            _entries.Add(user.Name, entry);
        }
    }

    /// <summary>Covers the stored hash, so that a digest never fits a later password, and equal passwords have different digests.</summary>
    private byte[] ComputeDigest(UserRecord user, string password)
    {
        using var hmac = IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, _key);
        hmac.AppendData(SHA256.HashData(user.PasswordHash.Span));
        hmac.AppendData(MemoryMarshal.AsBytes(password.AsSpan()));
        return hmac.GetHashAndReset();
    }

    private bool IsCurrent(string name, Entry entry) =>
        _store.Auth is { IsEnabled: true } auth && auth.FindUser(name)?.PasswordHash == entry.Hash;

    /// <summary>Keeps the digests of former passwords out of the memory. Each change that ends a password also revokes tokens.</summary>
    private void DropOutdated(TokenChange change)
    {
        lock (_lock)
        {
            IEnumerable<string> names = change switch
            {
                TokenChange.UserRevoked revoked => [revoked.User],
                TokenChange.AllRevoked => [.. _entries.Keys],
                _ => [],
            };
            foreach (var name in names)
            {
                if (_entries.TryGetValue(name, out var entry) && !IsCurrent(name, entry))
                {
                    _entries.Remove(name);
                    CryptographicOperations.ZeroMemory(entry.Digest);
                }
            }
        }
    }

    private readonly record struct Entry(ByteString Hash, byte[] Digest);
}
