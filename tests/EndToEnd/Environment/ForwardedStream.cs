// SPDX-License-Identifier: Apache-2.0

namespace Raft.EndToEnd.Tests.Environment;

/// <summary>
/// A forwarded connection that supports concurrent reads and writes. The client library's stream is synchronous, and the default
/// asynchronous methods of <see cref="Stream"/> would run only one operation at a time.
/// </summary>
internal sealed class ForwardedStream(Stream blocking, IDisposable connection) : Stream
{
    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override int Read(byte[] buffer, int offset, int count) => blocking.Read(buffer, offset, count);

    public override void Write(byte[] buffer, int offset, int count) => blocking.Write(buffer, offset, count);

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        // A zero-byte read is meant to wait for data, but the underlying stream does not support that. The next read waits instead.
        if (buffer.IsEmpty)
            return 0;
        var bytes = new byte[buffer.Length];
        var read = await Task.Run(() => blocking.Read(bytes, 0, bytes.Length), cancellationToken);
        bytes.AsMemory(0, read).CopyTo(buffer);
        return read;
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var bytes = buffer.ToArray();
        await Task.Run(() => blocking.Write(bytes, 0, bytes.Length), cancellationToken);
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override void Flush()
    {
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            blocking.Dispose();
            connection.Dispose();
        }

        base.Dispose(disposing);
    }
}
