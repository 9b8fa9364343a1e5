// SPDX-License-Identifier: Apache-2.0

namespace Raft.Agent.Stores.Encryption;

/// <summary>
/// A stream that encrypts an object one chunk at a time. Disposing the stream does not write the final chunk, so the output of a failed
/// writer cannot be mistaken for a complete object.
/// </summary>
internal sealed class EncryptingStream(ChunkCipher cipher, Stream destination) : SequentialStream
{
    private int _buffered;

    public override bool CanWrite => true;

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (!buffer.IsEmpty)
        {
            var count = Math.Min(buffer.Length, ChunkCipher.ChunkBytes - _buffered);
            buffer[..count].CopyTo(cipher.Buffer[_buffered..]);
            buffer = buffer[count..];
            _buffered += count;
            if (_buffered == ChunkCipher.ChunkBytes)
            {
                _buffered = 0;
                await destination.WriteAsync(cipher.Encrypt(ChunkCipher.ChunkBytes), cancellationToken);
            }
        }
    }

    public ValueTask WriteLastChunkAsync(CancellationToken cancellationToken) =>
        destination.WriteAsync(cipher.Encrypt(_buffered), cancellationToken);
}
