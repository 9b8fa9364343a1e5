// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.Security.Cryptography;
using Raft.AgentApi;
using Raft.Client.Settings;

namespace Raft.Agent.Stores.Encryption;

/// <summary>Encrypts objects with the current key, and decrypts them with the key that their header names.</summary>
/// <remarks>A key ID is derived from the key, so it does not change when the key moves to another Secret.</remarks>
internal sealed class KeyRing
{
    private readonly Dictionary<string, byte[]> _keys = [];

    private KeyRing(IEnumerable<byte[]> keys)
    {
        foreach (var key in keys)
        {
            var id = Convert.ToHexStringLower(HMACSHA256.HashData(key, "raft key id"u8), 0, EncryptionHeader.KeyIdBytes);
            CurrentKeyId ??= id;
            _keys[id] = key;
        }
    }

    /// <summary>The ID of the key for new objects, or null if encryption is disabled.</summary>
    public string? CurrentKeyId { get; }

    /// <exception cref="ObjectStoreException">The current key is missing, or a key is invalid.</exception>
    public static KeyRing Load(EncryptionSettings? settings) =>
        new(settings is null ? [] : settings.PreviousKeyFiles.Where(File.Exists).Prepend(settings.KeyFile).Select(ReadKey));

    /// <summary>Encrypts the output of <paramref name="write"/>, or passes it through if encryption is disabled.</summary>
    /// <param name="name">The object name. The object cannot be decrypted under another name.</param>
    public async Task EncryptAsync(string name, Stream destination, Func<Stream, Task> write, CancellationToken cancellationToken)
    {
        if (CurrentKeyId is null)
        {
            await write(destination);
            return;
        }

        var header = EncryptionHeader.Create(CurrentKeyId);
        await destination.WriteAsync(header, cancellationToken);
        using var cipher = new ChunkCipher(_keys[CurrentKeyId], header, name);
        var stream = new EncryptingStream(cipher, destination);
        await write(stream);
        await stream.WriteLastChunkAsync(cancellationToken);
    }

    /// <summary>Returns the plaintext of an object, and takes ownership of <paramref name="source"/>.</summary>
    /// <exception cref="ObjectStoreException">The key is missing, or the object is damaged or not encrypted.</exception>
    public async Task<Stream> DecryptAsync(string name, Stream source, CancellationToken cancellationToken)
    {
        try
        {
            var header = new byte[EncryptionHeader.Bytes];
            var length = await source.ReadAtLeastAsync(header, header.Length, throwOnEndOfStream: false, cancellationToken);
            return new DecryptingStream(new ChunkCipher(GetKey(name, header.AsSpan(0, length)), header, name), source, name);
        }
        catch
        {
            await source.DisposeAsync();
            throw;
        }
    }

    private byte[] GetKey(string name, ReadOnlySpan<byte> header)
    {
        var id = EncryptionHeader.ReadKeyId(header)
            ?? throw new ObjectStoreException(StoreFailure.Damaged, $"{name} has no intact encryption header");
        if (EncryptionHeader.IsTooNew(header))
            throw new ObjectStoreException(StoreFailure.VersionTooNew, $"{name} has a newer encryption format; upgrade the agent");
        return _keys.GetValueOrDefault(id) ?? throw new ObjectStoreException(
            StoreFailure.KeyMissing, $"{name} requires the encryption key {id}; add this key to encryption.previousKeySecretRefs");
    }

    private static byte[] ReadKey(string file)
    {
        try
        {
            return Decode(File.ReadAllBytes(file)) ?? throw new ObjectStoreException(
                StoreFailure.InvalidSettings,
                $"{file} does not contain a 256-bit key: expected 32 bytes, 64 hexadecimal digits or 44 characters of Base64. Save "
                + "text as UTF-8, because UTF-16 needs a byte order mark. Existing backups need their original key; only for a new store, "
                + "create one with 'openssl rand -base64 32'");
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new ObjectStoreException(StoreFailure.KeyMissing, $"cannot read the encryption key: {exception.Message}", exception);
        }
    }

    private static byte[]? Decode(byte[] content)
    {
        // Any bytes can be a binary key, also those of a byte order mark or a line end.
        if (content.Length == ChunkCipher.KeyBytes)
            return content;

        var text = string.Concat(SettingText.Clean(SettingText.Decode(content)).Where(static character => !char.IsWhiteSpace(character)));
        var key = new byte[ChunkCipher.KeyBytes];
        var isDecoded = Convert.FromHexString(text, key, out _, out var length) == OperationStatus.Done
            || Convert.TryFromBase64String(text, key, out length);
        return isDecoded && length == key.Length ? key : null;
    }
}
