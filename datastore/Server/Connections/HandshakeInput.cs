// SPDX-License-Identifier: Apache-2.0

using System.IO.Pipelines;
using Raft.Server.Connections.Accepting;

namespace Raft.Server.Connections;

/// <summary>
/// The input of a TLS connection. During the handshake, it passes on the client's bytes only within a turn, and ends the turn as soon as
/// the handshake must wait for more. Only that waiting counts towards the timeout.
/// </summary>
/// <remarks>Tested by <c>HandshakeTests</c>.</remarks>
/// <param name="stopping">Canceled when the server no longer wants the connection.</param>
internal sealed class HandshakeInput(IDuplexPipe transport, HandshakeTurns turns, TimeProvider time, CancellationToken stopping)
    : PipeReader, IDuplexPipe
{
    /// <summary>The total time for which a handshake waits for its client.</summary>
    public static readonly TimeSpan ClientTimeMax = TimeSpan.FromSeconds(10);

    private readonly PipeReader _input = transport.Input;
    private TimeSpan _waited;
    private bool _hasTurn, _hasBegun, _hasEnded;

    public PipeReader Input => this;

    public PipeWriter Output => transport.Output;

    /// <summary>Call this when the handshake has succeeded or failed. From then on, bytes pass at once.</summary>
    public void EndHandshake()
    {
        _hasEnded = true;
        EndTurn();
    }

    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
        _hasEnded ? _input.ReadAsync(cancellationToken) : ReadInTurnAsync(cancellationToken);

    public override bool TryRead(out ReadResult result) => _input.TryRead(out result);

    public override void AdvanceTo(SequencePosition consumed) => _input.AdvanceTo(consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) => _input.AdvanceTo(consumed, examined);

    public override void CancelPendingRead() => _input.CancelPendingRead();

    public override void Complete(Exception? exception = null) => _input.Complete(exception);

    /// <exception cref="OperationCanceledException">The handshake is abandoned.</exception>
    private async ValueTask<ReadResult> ReadInTurnAsync(CancellationToken cancellation)
    {
        if (_hasTurn && _input.TryRead(out var available))
            return available;

        EndTurn();
        await AwaitClientAsync(cancellation);
        await turns.TakeAsync(_hasBegun);
        _hasTurn = true;

        // A client that has closed its side before the server's first answer cannot complete the handshake.
        var read = await _input.ReadAsync(cancellation);
        if (stopping.IsCancellationRequested || (read.IsCompleted && !_hasBegun))
            throw new OperationCanceledException("The client has left, or the server is stopping.");
        _hasBegun = true;
        return read;
    }

    private async ValueTask AwaitClientAsync(CancellationToken cancellation)
    {
        var started = time.GetTimestamp();
        using var expired = new CancellationTokenSource(_waited < ClientTimeMax ? ClientTimeMax - _waited : TimeSpan.Zero, time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation, stopping, expired.Token);
        _input.AdvanceTo((await _input.ReadAsync(ended.Token)).Buffer.Start);
        _waited += time.GetElapsedTime(started);
    }

    private void EndTurn()
    {
        if (_hasTurn)
            turns.Release();
        _hasTurn = false;
    }
}
