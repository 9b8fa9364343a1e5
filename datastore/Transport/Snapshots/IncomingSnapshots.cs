// SPDX-License-Identifier: Apache-2.0

using Microsoft.Extensions.Logging;
using Raft.Consensus;
using Raft.Node.Ports;
using Raft.Protocol;
using Raft.Protocol.V1;
using Raft.Transport.Connections;
using Raft.Transport.Messages;

namespace Raft.Transport.Snapshots;

/// <summary>Receives snapshots on one connection. Only complete snapshots with valid checksums are passed to the inbox.</summary>
/// <param name="inbox">Provides the staging storage and receives completed snapshots.</param>
internal sealed class IncomingSnapshots(MemberId from, PeerOptions options, IPeerInbox inbox, ILogger logger) : IDisposable
{
    private Message? _message;
    private IReceivedSnapshot? _snapshot;
    private long _bytes;

    /// <summary>
    /// Processes the next part of a snapshot transfer. Returns true after the last part, when the snapshot is durable and the inbox has
    /// received it.
    /// </summary>
    /// <exception cref="InvalidDataException">The part is invalid.</exception>
    /// <exception cref="PeerRejectedException">The snapshot could not be stored.</exception>
    public async ValueTask<bool> AddAsync(SnapshotPart part, CancellationToken cancellation)
    {
        try
        {
            switch (part.PartCase)
            {
                case SnapshotPart.PartOneofCase.Start:
                    Start(part.Start);
                    return false;
                case SnapshotPart.PartOneofCase.Chunk when _snapshot is not null:
                    await WriteAsync(_snapshot, part.Chunk, cancellation).ConfigureAwait(false);
                    return false;
                case SnapshotPart.PartOneofCase.End when _snapshot is not null:
                    await _snapshot.CompleteAsync(cancellation).ConfigureAwait(false);
                    Deliver(_snapshot);
                    return true;
                default:
                    throw new InvalidDataException("a part of a snapshot arrived before its start");
            }
        }
        catch (IOException error)
        {
            throw new PeerRejectedException(Rejection.Types.Reason.SnapshotFailed, $"the snapshot could not be stored: {error.Message}");
        }
    }

    /// <summary>Deletes an incomplete snapshot.</summary>
    public void Dispose()
    {
        if (_snapshot is not null)
        {
            _snapshot.Dispose();
            TransportLog.SnapshotIncomplete(logger, from, _bytes);
        }
    }

    private void Start(RaftMessage wire)
    {
        var message = MessageMapping.FromWire(wire);
        if (_snapshot is not null || message.Kind != MessageKind.SnapshotRequest || message.Snapshot is null || message.From != from
            || message.To != options.Self)
        {
            throw new InvalidDataException("a snapshot must start with a snapshot request from the sender to this member");
        }

        _message = message;
        _bytes = 0;
        _snapshot = inbox.Snapshots.Begin();
    }

    private async ValueTask WriteAsync(IReceivedSnapshot snapshot, SnapshotChunk chunk, CancellationToken cancellation)
    {
        if (Crc32C.Compute(chunk.Data.Span) != chunk.Checksum)
        {
            throw new InvalidDataException($"the checksum of a chunk of '{chunk.File}' is wrong");
        }

        await snapshot.WriteAsync(chunk.File, chunk.Data.Memory, cancellation).ConfigureAwait(false);
        _bytes += chunk.Data.Length;
    }

    private void Deliver(IReceivedSnapshot snapshot)
    {
        _snapshot = null; // the inbox owns it now
        TransportMetrics.SnapshotsReceived.With(from).Add(1);
        TransportLog.SnapshotReceived(logger, from, _bytes);
        inbox.ReceiveSnapshot(_message!, snapshot);
    }
}
