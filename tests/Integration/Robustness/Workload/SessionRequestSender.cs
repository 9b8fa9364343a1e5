// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Grpc.Core;
using Raft.Linearizability;
using Raft.Protocol.V1;

namespace Raft.Robustness.Tests.Workload;

/// <summary>
/// Sends writes with exactly-once semantics. A write is retried on each member in turn, with the same session and sequence number, until
/// one responds. The timeout is short so that attempts overlap. Completed requests are occasionally resent and must return the same
/// response.
/// </summary>
internal sealed class SessionRequestSender(FailoverConnections connections, Random random, Action<string> reportViolation) : IRequestSender
{
    private const int AttemptsAfterStop = 10;
    private const int TimeToLiveMs = 60_000;
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromMilliseconds(700);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly SingleAttemptSender _reader = new(connections);
    private ulong _session;
    private ulong _sequence;

    public async Task<Outcome> SendAsync(Request request, CancellationToken stop)
    {
        if (!Messages.MayWrite(request))
            return await _reader.SendAsync(request, stop);
        if (_session == 0 && !await OpenAsync())
            return new Outcome(null, IsWithoutEffect: true);

        _sequence++;
        var isWithoutEffect = true;
        for (var attemptsLeft = AttemptsAfterStop; attemptsLeft > 0; attemptsLeft -= stop.IsCancellationRequested ? 1 : 0)
        {
            try
            {
                var response = await SendAttemptAsync(request);
                if (random.Next(8) == 0)
                    await VerifyRepeatedResponseAsync(request, response);
                return new Outcome(response);
            }
            catch (RpcException failure)
            {
                isWithoutEffect &= FailoverConnections.IsWithoutEffect(failure);
                if (failure.StatusCode is StatusCode.NotFound)
                    _session = 0;
                if (failure.StatusCode
                    is not (StatusCode.Unavailable or StatusCode.DeadlineExceeded or StatusCode.Cancelled or StatusCode.Internal))
                    break;
            }
            connections.SwitchMember();
            await Task.Delay(Pause, CancellationToken.None);
        }
        return new Outcome(null, isWithoutEffect);
    }

    /// <summary>Closes the session. If the request fails, the session is left to expire.</summary>
    public async Task CloseAsync()
    {
        try
        {
            if (_session != 0)
                await connections.Sessions.CloseAsync(
                    new CloseSessionRequest { Session = _session }, deadline: DateTime.UtcNow + RequestTimeout);
        }
        catch (RpcException)
        {
            // Safe to ignore: the session will expire.
        }
    }

    private Task<Response> SendAttemptAsync(Request request)
    {
        var number = (ulong value) => value.ToString(CultureInfo.InvariantCulture);
        var headers = new Metadata
        {
            { "raft-session", number(_session) },
            { "raft-sequence", number(_sequence) },
            { "raft-acknowledged", number(_sequence - 1) },
        };
        return Messages.SendAsync(connections.KeyValue, request, new CallOptions(headers, DateTime.UtcNow + RequestTimeout));
    }

    private async Task VerifyRepeatedResponseAsync(Request request, Response first)
    {
        connections.SwitchMember();
        try
        {
            var repeated = await SendAttemptAsync(request);
            if (repeated.ToString() != first.ToString())
                reportViolation(
                    $"session {_session} received different responses to request {_sequence}, {request}: first {first}, then {repeated}");
        }
        catch (RpcException)
        {
            // The resend failed, but the first response is still valid.
        }
    }

    private async Task<bool> OpenAsync()
    {
        try
        {
            _session = (await connections.Sessions.OpenAsync(
                new OpenSessionRequest { TtlMs = TimeToLiveMs }, deadline: DateTime.UtcNow + RequestTimeout)).Session;
            _sequence = 0;
            return true;
        }
        catch (RpcException)
        {
            connections.SwitchMember();
            return false;
        }
    }
}
