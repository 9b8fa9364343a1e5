// SPDX-License-Identifier: Apache-2.0

namespace Raft.Agent.Stores.Encryption;

/// <summary>
/// Decrypts an object. Returns only authenticated bytes, and reports the end of the stream only after authenticating the last chunk.
/// </summary>
internal sealed class DecryptingStream(ChunkCipher cipher, Stream source, string name) : SequentialStream
{
    private ReadOnlyMemory<byte> _plaintext;
    private bool _isLastChunk;

    public override bool CanRead => true;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_plaintext.IsEmpty && !_isLastChunk)
            await ReadChunkAsync(cancellationToken);

        var count = Math.Min(buffer.Length, _plaintext.Length);
        _plaintext[..count].CopyTo(buffer);
        _plaintext = _plaintext[count..];
        return count;
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            cipher.Dispose();
            source.Dispose();
        }

        base.Dispose(disposing);
    }

    private async Task ReadChunkAsync(CancellationToken cancellationToken)
    {
        var stored = await source.ReadAtLeastAsync(cipher.Buffer, cipher.Buffer.Length, throwOnEndOfStream: false, cancellationToken);
        var length = stored - ChunkCipher.TagBytes;
        if (length < 0 || !cipher.TryDecrypt(length))
        {
            throw new ObjectStoreException(
                StoreFailure.Damaged, $"{name} was modified, truncated or renamed: chunk {cipher.ChunkNumber} failed authentication");
        }

        _plaintext = cipher.Buffer[..length];
        _isLastChunk = length < ChunkCipher.ChunkBytes;
    }
}
