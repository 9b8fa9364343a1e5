// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.Collections.Concurrent;
using System.Diagnostics;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Raft.Consensus;
using Raft.Node.Ports;
using Raft.Protocol;
using Raft.Protocol.V1;
using Raft.Transport.Connections;
using Raft.Transport.Messages;

namespace Raft.Transport.Snapshots;

/// <summary>
/// Sends each snapshot on a dedicated connection, so that it does not delay other messages. The receiver reads a chunk only after it has
/// written the previous one; this backpressure bounds memory usage on both sides.
/// </summary>
internal sealed class OutgoingSnapshots(PeerOptions options, ILogger logger)
{
    /// <summary>The receiver verifies the snapshot before it confirms it. A slow disk reads this much per idle timeout.</summary>
    private const long BytesVerifiedPerTimeout = 512L << 20;

    private readonly ConcurrentDictionary<IStateSnapshot, (MemberId To, long Bytes)> _unsent = new();

    /// <summary>The number of bytes that remain to be sent, for each member with a transfer in progress.</summary>
    public IEnumerable<(MemberId To, long Bytes)> Unsent => _unsent.Values;

    /// <summary>Sends the snapshot to the first URL that accepts it. Does not throw exceptions.</summary>
    /// <returns>Whether the receiver has stored the snapshot.</returns>
    public async Task<bool> SendAsync(
        Message message, IStateSnapshot snapshot, IReadOnlyList<PeerRoute> routes, CancellationToken cancellation)
    {
        _unsent[snapshot] = (message.To, SizeOf(snapshot));
        try
        {
            return await VerifyAndSendAsync(message, snapshot, routes, cancellation).ConfigureAwait(false);
        }
        finally
        {
            _unsent.TryRemove(snapshot, out _);
        }
    }

    private static long SizeOf(IStateSnapshot snapshot) => snapshot.Files.Sum(static file => file.LengthBytes);

    private async Task<bool> VerifyAndSendAsync(
        Message message, IStateSnapshot snapshot, IReadOnlyList<PeerRoute> routes, CancellationToken cancellation)
    {
        var error = "the member has no peer URL";
        var verifying = snapshot.VerifyAsync();
        await verifying.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (verifying.Exception is { } damage)
        {
            (routes, error) = ([], damage.InnerException!.Message);
        }

        foreach (var route in routes)
        {
            var started = Stopwatch.GetTimestamp();
            try
            {
                var bytes = await SendAsync(message, snapshot, route, cancellation).ConfigureAwait(false);
                TransportMetrics.SnapshotsSent.With(message.To).Add(1);
                TransportLog.SnapshotSent(logger, message.To, bytes, Stopwatch.GetElapsedTime(started).TotalSeconds);
                return true;
            }
            catch (Exception failure)
            {
                error = $"{route.Url}: {failure.Message}";
            }
        }

        TransportMetrics.SnapshotsFailed.With(message.To).Add(1);
        TransportLog.SnapshotNotSent(logger, message.To, error);
        return false;
    }

    private async Task<long> SendAsync(Message message, IStateSnapshot snapshot, PeerRoute route, CancellationToken cancellation)
    {
        using var connection = await PeerDialer.OpenAsync(route, message.To, options, cancellation).ConfigureAwait(false);
        using var progress = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        using var aborting = progress.Token.UnsafeRegister(static connection => ((PeerConnection)connection!).Abort(), connection);
        long bytes = 0;
        try
        {
            await connection.RunAsync(
                async _ => bytes = await SendPartsAsync(message, snapshot, connection, progress).ConfigureAwait(false),
                () => ReceiveConfirmationAsync(connection, message.To)).ConfigureAwait(false);
            return bytes;
        }
        catch (Exception error) when (progress.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            throw new TimeoutException($"no progress for {options.SnapshotIdleTimeout.TotalSeconds} s", error);
        }
    }

    private async Task<long> SendPartsAsync(
        Message message, IStateSnapshot snapshot, PeerConnection connection, CancellationTokenSource progress)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(options.SnapshotChunkBytes);
        try
        {
            await SendAsync(new() { Start = MessageMapping.ToWire(message) }).ConfigureAwait(false);
            var (size, total) = (SizeOf(snapshot), 0L);
            foreach (var (path, length) in snapshot.Files)
            {
                var file = snapshot.OpenFile(path);
                await using (file.ConfigureAwait(false))
                {
                    long sent = 0;
                    do
                    {
                        var data = buffer.AsMemory(0, (int)Math.Min(options.SnapshotChunkBytes, length - sent));
                        await file.ReadExactlyAsync(data, progress.Token).ConfigureAwait(false);
                        await SendAsync(new() { Chunk = CreateChunk(path, data) }).ConfigureAwait(false);
                        sent += data.Length;
                        _unsent[snapshot] = (message.To, size - total - sent);
                    }
                    while (sent < length); // an empty file is sent as one empty chunk
                    total += sent;
                }
            }

            await SendAsync(new() { End = true }).ConfigureAwait(false);
            progress.CancelAfter(options.SnapshotIdleTimeout * (1 + (total / BytesVerifiedPerTimeout)));
            return total;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }

        async ValueTask SendAsync(SnapshotPart part)
        {
            progress.CancelAfter(options.SnapshotIdleTimeout);
            var bytes = await connection.WriteAsync(new PeerFrame { Snapshot = part }).ConfigureAwait(false);
            TransportMetrics.SentBytes.With(message.To).Add(bytes);
        }
    }

    private async Task ReceiveConfirmationAsync(PeerConnection connection, MemberId to)
    {
        while (await connection.ReadAsync(PeerReply.Parser).ConfigureAwait(false) is { } reply)
        {
            Handshake.ThrowIfRejected(reply, to, options);
            if (reply.SnapshotStored)
            {
                return;
            }
        }

        throw new IOException("the peer closed the connection before it had stored the snapshot");
    }

    /// <summary>
    /// Creates a chunk that references the data without copying it. The buffer can be reused after the chunk has been written to the
    /// connection.
    /// </summary>
    private static SnapshotChunk CreateChunk(string path, ReadOnlyMemory<byte> data) => new()
    {
        File = path,
        Data = UnsafeByteOperations.UnsafeWrap(data),
        Checksum = Crc32C.Compute(data.Span),
    };
}
