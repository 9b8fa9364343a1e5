// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Raft.Linearizability;
using Raft.Robustness.Tests.Testbed;

namespace Raft.Robustness.Tests.Workload;

/// <summary>
/// A client that sends requests continuously and records them. One client is pinned to each member, to detect stale responses while that
/// member is isolated. The other clients switch members after a failure. Most of them write within sessions, so that all attempts of a
/// write count as a single operation.
/// </summary>
internal sealed class RecordingClient : IDisposable
{
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(150);

    private readonly int _number;
    private readonly History _history;
    private readonly Stopwatch _clock;
    private readonly Random _random;
    private readonly IRequestMix _mix;
    private readonly FailoverConnections _connections;
    private readonly IRequestSender _sender;
    private long _lastResponse;

    /// <summary>Creates a client without starting it.</summary>
    /// <param name="number">The client's ID in the history, which also determines the first member to contact.</param>
    /// <param name="seed">The seed for the random requests.</param>
    /// <param name="history">The history that records the requests.</param>
    /// <param name="clock">The history clock, in microseconds.</param>
    /// <param name="reportViolation">Called if a repeated request returns a different response.</param>
    /// <param name="mix">The requests, or null for a <see cref="RequestMix"/>.</param>
    public RecordingClient(
        int number, int seed, IReadOnlyList<TestbedMember> members, History history, Stopwatch clock, Action<string> reportViolation,
        IRequestMix? mix = null)
    {
        _number = number;
        _history = history;
        _clock = clock;
        _random = new Random(seed);
        _mix = mix ?? new RequestMix(number, _random);
        PinnedTo = number < members.Count ? members[number] : null;
        _connections = new FailoverConnections(members, number, PinnedTo is not null);
        _sender = PinnedTo is not null || number % members.Count == 0
            ? new SingleAttemptSender(_connections)
            : new SessionRequestSender(_connections, _random, reportViolation);
    }

    /// <summary>The member to which this client is pinned, or null if the client is not pinned.</summary>
    public TestbedMember? PinnedTo { get; }

    /// <summary>The time of the last linearizable response, on the history clock.</summary>
    public long LastResponse => Volatile.Read(ref _lastResponse);

    /// <summary>Runs until the token is canceled. A request in flight is allowed to complete.</summary>
    public async Task WorkAsync(Func<string> generation, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            var request = _mix.Next(generation());
            var operation = _history.Invoke(_number, request, Now());
            var outcome = await _sender.SendAsync(request, stop);
            if (outcome.Response is { } response)
            {
                _history.Return(operation, response, Now());
                _mix.Learn(request, response);
                if (!request.IsSerializable)
                    Volatile.Write(ref _lastResponse, Now());
            }
            else
            {
                if (outcome.IsWithoutEffect)
                    _history.Discard(operation);
                await Task.Delay(PauseAfterFailure, CancellationToken.None);
            }
            await Task.Delay(_random.Next(30), CancellationToken.None);
        }
        if (_sender is SessionRequestSender session)
            await session.CloseAsync();
    }

    public void Dispose() => _connections.Dispose();

    private long Now() => _clock.Elapsed.Ticks / TimeSpan.TicksPerMicrosecond;
}
