// SPDX-License-Identifier: Apache-2.0

using System.Threading.Channels;
using Raft.Consensus;
using Raft.Node;
using Raft.Protocol.V1;
using Raft.Transport.Connections;

namespace Raft.Transport.Requests;

/// <summary>Concurrently executes the requests that arrive on one connection, and sends the responses.</summary>
/// <remarks>
/// Unsent responses are limited in number and size, because the peer can send requests faster than it reads responses. A response that
/// exceeds the size limit is replaced with an error. If the count limit is exceeded, the connection is closed.
/// </remarks>
internal sealed class RequestHandler(PeerConnection connection, PeerOptions options, IPeerInbox inbox)
{
    private const int FrameResponsesMax = 1024;

    /// <summary>Upper bound on the encoding overhead of a frame and a response, in bytes.</summary>
    private const int OverheadBytes = 64 * 1024;

    private readonly Channel<PeerResponse> _responses = Channel.CreateUnbounded<PeerResponse>(new() { SingleReader = true });
    private long _unsentBytes;
    private int _unsentCount;

    /// <summary>Maximum size of a response, in bytes. The response must fit into a frame that already contains other responses.</summary>
    private int ResponseBytesMax => options.ReceivedFrameBytesMax - options.FrameBytesMax - OverheadBytes;

    /// <summary>Starts executing requests. <see cref="SendResponsesAsync"/> sends the responses.</summary>
    /// <param name="from">The member that the handshake has verified.</param>
    /// <exception cref="InvalidDataException">Too many responses are waiting to be sent.</exception>
    public void Execute(MemberId from, IEnumerable<PeerRequest> requests, CancellationToken cancellation)
    {
        foreach (var request in requests)
        {
            if (Volatile.Read(ref _unsentCount) >= options.UnsentResponsesMax)
            {
                throw new InvalidDataException($"the peer has not read {options.UnsentResponsesMax} responses");
            }

            _ = ExecuteAsync(from, request, cancellation);
        }
    }

    /// <summary>Sends responses until canceled, batching those that are ready into one frame.</summary>
    public async Task SendResponsesAsync(CancellationToken cancellation)
    {
        while (await _responses.Reader.WaitToReadAsync(cancellation).ConfigureAwait(false))
        {
            var frame = new PeerReply();
            long bytes = 0;
            while (bytes < options.FrameBytesMax && frame.Responses.Count < FrameResponsesMax
                && _responses.Reader.TryRead(out var response))
            {
                frame.Responses.Add(response);
                bytes += response.CalculateSize();
            }

            await connection.WriteAsync(frame).ConfigureAwait(false);
            Interlocked.Add(ref _unsentCount, -frame.Responses.Count);
            Interlocked.Add(ref _unsentBytes, -bytes);
        }
    }

    /// <summary>The sender is the member that the handshake has verified, so a request cannot confirm in the name of another.</summary>
    private static ReadConfirmation? GetConfirmation(MemberId from, PeerRequest request)
    {
        var term = new Term(request.Forward?.Term ?? request.ReadIndex?.Term ?? 0);
        return term == Term.Zero ? null : new(from, term);
    }

    private async Task ExecuteAsync(MemberId from, PeerRequest request, CancellationToken cancellation)
    {
        var response = new PeerResponse { Id = request.Id };
        var confirmation = GetConfirmation(from, request);
        try
        {
            switch (request.RequestCase)
            {
                case PeerRequest.RequestOneofCase.Forward:
                    response.Forward = await inbox.ForwardAsync(request.Forward, confirmation, cancellation).ConfigureAwait(false);
                    break;
                case PeerRequest.RequestOneofCase.ReadIndex:
                    var index = await inbox.ReadIndexAsync(confirmation, cancellation).ConfigureAwait(false);
                    response.ReadIndex = new() { Index = index.Value };
                    break;
                case PeerRequest.RequestOneofCase.StateHash:
                    response.StateHash = await inbox.StateHashAsync(request.StateHash, cancellation).ConfigureAwait(false);
                    response.StateHash.MemberId = options.Self.Value;
                    break;
                default:
                    response.Error = RequestErrors.ToWire(new RequestRejectedException(NodeError.UnknownRequest, isDefiniteError: true));
                    break;
            }
        }
        catch (Exception error)
        {
            response.Error = RequestErrors.ToWire(error);
        }

        Enqueue(response);
    }

    private void Enqueue(PeerResponse response)
    {
        Interlocked.Increment(ref _unsentCount);
        var bytes = (uint)response.CalculateSize(); // cast to uint because the size overflows int above 2 GiB
        var reason = bytes > ResponseBytesMax ? $"it has {bytes} bytes, and the maximum between members is {ResponseBytesMax}"
            : !TryReserve(bytes) ? $"{options.UnsentResponseBytesMax} bytes of other responses are waiting to be sent"
            : null;
        if (reason is not null)
        {
            response.Error = RequestErrors.ToWire(new RequestRejectedException(NodeError.ResponseLost(reason)));
            Interlocked.Add(ref _unsentBytes, response.CalculateSize());
        }

        _responses.Writer.TryWrite(response);
    }

    /// <summary>
    /// Reserves memory for a response. Always succeeds if no other response is queued. Uses compare-and-swap so that a failed reservation
    /// never inflates the total, which could cause smaller responses to be rejected.
    /// </summary>
    private bool TryReserve(long bytes)
    {
        var before = Volatile.Read(ref _unsentBytes);
        while (before == 0 || before + bytes <= options.UnsentResponseBytesMax)
        {
            var found = Interlocked.CompareExchange(ref _unsentBytes, before + bytes, before);
            if (found == before)
            {
                return true;
            }

            before = found;
        }

        return false;
    }
}
