// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Raft.Agent.Stores.Encryption;

/// <summary>Encrypts or decrypts the chunks of one object in order and in place, with AES-256-GCM.</summary>
/// <remarks>
/// This is the STREAM construction (Hoang, Reyhanitabar, Rogaway and Vizár, 2015): the nonce contains the chunk number and a flag for the
/// last chunk. Each object has its own key, derived from its name and its random salt, so a nonce is never reused with the same key. The
/// last chunk is the only one with fewer than <see cref="ChunkBytes"/> bytes, and may be empty.
/// </remarks>
internal sealed class ChunkCipher : IDisposable
{
    public const int KeyBytes = 32;
    public const int ChunkBytes = 1024 * 1024;
    public const int TagBytes = 16;

    private readonly AesGcm _aes;
    private readonly IMemoryOwner<byte> _memory = MemoryPool<byte>.Shared.Rent(ChunkBytes + TagBytes);
    private readonly byte[] _nonce = new byte[12];

    public ChunkCipher(ReadOnlySpan<byte> masterKey, ReadOnlySpan<byte> header, string name)
    {
        Span<byte> key = stackalloc byte[KeyBytes];
        HKDF.DeriveKey(HashAlgorithmName.SHA256, masterKey, key, salt: header, info: Encoding.UTF8.GetBytes(name));
        _aes = new AesGcm(key, TagBytes);
        CryptographicOperations.ZeroMemory(key);
    }

    /// <summary>Holds one chunk, followed by its tag.</summary>
    public Memory<byte> Buffer => _memory.Memory[..(ChunkBytes + TagBytes)];

    /// <summary>The number of the next chunk, starting at 0.</summary>
    public long ChunkNumber { get; private set; }

    /// <summary>Encrypts the first bytes of the buffer, and returns them with their tag.</summary>
    public ReadOnlyMemory<byte> Encrypt(int length)
    {
        var chunk = Buffer.Span[..length];
        _aes.Encrypt(GetNonce(length), chunk, chunk, Buffer.Span.Slice(length, TagBytes));
        ChunkNumber++;
        return Buffer[..(length + TagBytes)];
    }

    /// <summary>Decrypts the first bytes of the buffer. Returns false if the tag that follows them does not match.</summary>
    public bool TryDecrypt(int length)
    {
        try
        {
            var chunk = Buffer.Span[..length];
            _aes.Decrypt(GetNonce(length), chunk, Buffer.Span.Slice(length, TagBytes), chunk);
            ChunkNumber++;
            return true;
        }
        catch (AuthenticationTagMismatchException)
        {
            return false;
        }
    }

    public void Dispose()
    {
        _aes.Dispose();
        _memory.Dispose();
    }

    private byte[] GetNonce(int length)
    {
        BinaryPrimitives.WriteInt64BigEndian(_nonce, ChunkNumber);
        BinaryPrimitives.WriteInt32BigEndian(_nonce.AsSpan(sizeof(long)), length < ChunkBytes ? 1 : 0);
        return _nonce;
    }
}
