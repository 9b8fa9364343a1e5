// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Text;
using Raft.Agent.Stores;
using Raft.Agent.Stores.Encryption;

namespace Raft.Agent.Tests.Stores;

[Trait("Starts", "nothing")]
public sealed class EncryptionTests : IDisposable
{
    private const string Name = "a/data";
    private const int Chunk = ChunkCipher.ChunkBytes;
    private const int FirstEnd = EncryptionHeader.Bytes + Chunk + ChunkCipher.TagBytes;
    private const int SecondEnd = FirstEnd + Chunk + ChunkCipher.TagBytes;

    private static readonly byte[] Key = [.. Enumerable.Range(0, 32).Select(static value => (byte)value)];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raft-keys-");
    private readonly KeyRing _keys;

    public EncryptionTests() => _keys = Load(Key);

    [Theory]
    [InlineData(0)]
    [InlineData(Chunk - 1)]
    [InlineData(Chunk)]
    [InlineData(Chunk + 1)]
    [InlineData(3 * Chunk)]
    public async Task Decryption_returns_the_original_content(int size)
    {
        var content = RandomNumberGenerator.GetBytes(size);

        await DecryptAsync(_keys, await EncryptAsync(_keys, content), content);
    }

    /// <summary>
    /// Decrypts an object that was created with Python's <c>cryptography</c> package, to detect accidental format changes.
    /// </summary>
    [Fact]
    public Task Decrypts_a_version_1_object_written_by_another_implementation() => DecryptAsync(
        _keys,
        Convert.FromBase64String("UkFGVEVOQwFRjU2quRV1piAhIiMkJSYnKCkqKywtLi8wMTIzNDU2Nzg5Ojs8PT4/mCbxvbZpQ83MpeOuxDmThf600wiwyd3XLg=="),
        [.. "hello"u8]);

    [Fact]
    public async Task Every_flipped_bit_and_every_truncation_is_reported_as_damage()
    {
        var stored = await EncryptAsync(_keys, [1, 2, 3]);
        for (var bit = 0; bit < stored.Length * 8; bit++)
        {
            byte[] flipped = [.. stored];
            flipped[bit / 8] ^= (byte)(1 << (bit % 8));
            await AssertDamagedAsync(flipped);
        }

        for (var length = 0; length < stored.Length; length++)
            await AssertDamagedAsync(stored[..length]);
    }

    [Fact]
    public async Task Chunks_cannot_be_removed_reordered_repeated_appended_or_taken_from_another_upload()
    {
        var stored = await EncryptAsync(_keys, new byte[2 * Chunk]);
        var other = await EncryptAsync(_keys, new byte[2 * Chunk]);
        var (header, first) = (stored[..EncryptionHeader.Bytes], stored[EncryptionHeader.Bytes..FirstEnd]);
        var (second, last) = (stored[FirstEnd..SecondEnd], stored[SecondEnd..]);

        await AssertDamagedAsync([.. header, .. first, .. second]);
        await AssertDamagedAsync([.. header, .. first, .. last]);
        await AssertDamagedAsync([.. header, .. second, .. first, .. last]);
        await AssertDamagedAsync([.. header, .. first, .. first, .. last]);
        await AssertDamagedAsync([.. stored, .. last]);
        await AssertDamagedAsync([.. header, .. first, .. other[FirstEnd..]]);
    }

    [Fact]
    public async Task An_object_cannot_be_replaced_with_another_object_or_with_plaintext()
    {
        await AssertDamagedAsync(await EncryptAsync(_keys, new byte[100], "b/data"));
        await AssertDamagedAsync(await EncryptAsync(KeyRing.Load(null), new byte[100]));
    }

    [Fact]
    public async Task The_output_of_a_failed_writer_cannot_be_decrypted()
    {
        using var stored = new MemoryStream();

        await Assert.ThrowsAsync<IOException>(() => _keys.EncryptAsync(Name, stored, async stream =>
        {
            await using (stream)
                await stream.WriteAsync(new byte[Chunk + 1]);
            throw new IOException();
        }, default));

        await AssertDamagedAsync(stored.ToArray());
    }

    [Fact]
    public async Task After_a_rotation_only_old_objects_need_the_old_key()
    {
        var newKey = RandomNumberGenerator.GetBytes(32);
        var before = await EncryptAsync(_keys, [1]);
        var after = await EncryptAsync(Load(newKey, Key), [2]);

        await DecryptAsync(Load(newKey, Key), before, [1]);
        await DecryptAsync(Load(newKey), after, [2]);
        var exception = await StoreAssert.FailsAsync(StoreFailure.KeyMissing, () => DecryptAsync(Load(newKey), before, [1]));
        Assert.Contains(_keys.CurrentKeyId!, exception.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_newer_format_is_not_mistaken_for_damage()
    {
        byte[] fields = [.. "RAFTENC"u8, 2, .. new byte[40]];

        await StoreAssert.FailsAsync(StoreFailure.VersionTooNew, () => DecryptAsync(_keys, [.. fields, .. SHA256.HashData(fields)], []));
    }

    [Fact]
    public void The_key_ID_does_not_depend_on_the_encoding()
    {
        foreach (var text in new[] { Convert.ToHexString(Key), Convert.ToBase64String(Key) })
        {
            string[] saved = [$"{text}\n", $"{text}\r\n", $"\"{text}\" \r\n", text.Insert(30, "\n")];
            Assert.All(saved, one => Assert.Equal(_keys.CurrentKeyId, Load(Encoding.UTF8.GetBytes(one)).CurrentKeyId));
            foreach (var encoding in new[] { Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode })
                Assert.All(saved, one => Assert.Equal(_keys.CurrentKeyId, Load(encoding.GetBytes($"\uFEFF{one}")).CurrentKeyId));
        }
    }

    [Fact]
    public void A_key_in_UTF_16_without_a_byte_order_mark_is_refused()
    {
        var error = Assert.Throws<ObjectStoreException>(() => Load(Encoding.Unicode.GetBytes(Convert.ToHexString(Key))));

        Assert.Contains("UTF-16 needs a byte order mark", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_binary_key_that_looks_like_saved_text_stays_as_it_is()
    {
        var key = Encoding.UTF8.GetBytes($"\uFEFF'{new string('a', 25)}'\r\n");

        Assert.Equal(Load(Encoding.ASCII.GetBytes(Convert.ToHexString(key))).CurrentKeyId, Load(key).CurrentKeyId);
    }

    [Fact]
    public void An_unusable_current_key_never_disables_encryption()
    {
        var missing = Path.Combine(_folder.FullName, "missing");

        Assert.Equal(StoreFailure.KeyMissing, Assert.Throws<ObjectStoreException>(() => KeyRing.Load(new(missing, [Write(Key)]))).Reason);
        Assert.Equal(StoreFailure.InvalidSettings, Assert.Throws<ObjectStoreException>(() => Load([])).Reason);
        Assert.Equal(StoreFailure.InvalidSettings, Assert.Throws<ObjectStoreException>(() => Load([.. "password"u8])).Reason);
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private static async Task<byte[]> EncryptAsync(KeyRing keys, byte[] content, string name = Name)
    {
        using var stored = new MemoryStream();
        await keys.EncryptAsync(name, stored, new MemoryStream(content).CopyToAsync, default);
        return stored.ToArray();
    }

    private static async Task DecryptAsync(KeyRing keys, byte[] stored, byte[] expected)
    {
        await using var stream = await keys.DecryptAsync(Name, new MemoryStream(stored), default);
        await StoreAssert.ReadsAsync(stream, expected);
    }

    private async Task AssertDamagedAsync(byte[] stored)
    {
        var exception = await StoreAssert.FailsAsync(StoreFailure.Damaged, () => DecryptAsync(_keys, stored, []));
        Assert.StartsWith(Name, exception.Message, StringComparison.Ordinal);
    }

    private KeyRing Load(byte[] current, params byte[][] previous) => KeyRing.Load(new(Write(current), [.. previous.Select(Write)]));

    private string Write(byte[] key)
    {
        var path = Path.Combine(_folder.FullName, Path.GetRandomFileName());
        File.WriteAllBytes(path, key);
        return path;
    }
}
