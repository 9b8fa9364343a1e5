// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Protocol.V1;
using Part = Raft.Protocol.V1.InitializeFromRequest.PartOneofCase;

namespace Raft.Server.Api.Restoring;

/// <summary>
/// Reads the messages of Bootstrap/InitializeFrom in order. When read as a stream, it returns the snapshot data from those messages.
/// </summary>
internal sealed class RestoreRequests(IAsyncStreamReader<InitializeFromRequest> requests) : Stream
{
    private InitializeFromRequest? _next;
    private ReadOnlyMemory<byte> _chunk;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    /// <summary>Consumes the next message if it contains the given part. Otherwise, returns null.</summary>
    /// <exception cref="RpcException">The stream has ended. An interrupted transfer does not imply that the backup is damaged.</exception>
    public async ValueTask<InitializeFromRequest?> TryTakeAsync(Part part, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var next = _next ?? (await requests.MoveNext(cancellationToken)
            ? requests.Current
            : throw BootstrapErrors.Invalid("the stream was closed before its end message"));
        _next = next.PartCase == part ? null : next;
        return next.PartCase == part ? next : null;
    }

    public async ValueTask<InitializeFromRequest> TakeAsync(Part part, CancellationToken cancellationToken) =>
        await TryTakeAsync(part, cancellationToken)
        ?? throw BootstrapErrors.Invalid($"expected a message with the part {part}, got {_next!.PartCase}");

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (_chunk.IsEmpty && await TryTakeAsync(Part.Snapshot, cancellationToken) is { } request)
        {
            _chunk = request.Snapshot.Memory;
        }

        var count = Math.Min(buffer.Length, _chunk.Length);
        _chunk[..count].CopyTo(buffer);
        _chunk = _chunk[count..];
        return count;
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Flush()
    {
    }
}
