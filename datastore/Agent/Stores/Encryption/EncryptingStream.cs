// SPDX-License-Identifier: Apache-2.0

namespace Raft.Agent.Stores.Encryption;

/// <summary>Encrypts chunk by chunk. Disposal writes no last chunk, so the output of a failed writer never appears complete.</summary>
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
