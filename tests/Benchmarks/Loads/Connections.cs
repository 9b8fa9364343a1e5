// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Raft.Benchmarks.Http2;
using Raft.Benchmarks.Servers;
using Raft.Processes;

namespace Raft.Benchmarks.Loads;

/// <summary>
/// The HTTP/2 connections that all clients of a workload share, and the thread that serves them. The thread reads all available responses
/// from a connection, then sends those clients' next requests in one batch. This minimizes the CPU usage of the load generator, which runs
/// on the same machine as the servers.
/// </summary>
internal sealed class Connections : IDisposable
{
    public const int PerMember = 4;

    private const int BufferBytes = 256 * 1024;

    // How often to check whether the workload has finished while no responses arrive.
    private const int CheckIntervalMs = 50;

    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(60);

    private readonly Connection[] _connections;
    private readonly PriorityQueue<LoadCall, long> _paused = new();
    private readonly Dictionary<LoadCall, Connection> _connectionOf = [];

    private Connections(IReadOnlyList<LocalMember> members)
    {
        Members = members.Count;
        var all = Enumerable.Repeat(members, PerMember).SelectMany(static each => each);
        _connections = [.. all.Select(static member => new Connection(member.ClientPort))];
    }

    public int Members { get; }

    /// <summary>Opens connections to the target members in round-robin order, starting with the leader.</summary>
    public static async Task<Connections> OpenAsync(MeasuredCluster cluster, Target target, CancellationToken stop) =>
        new(await SelectMembersAsync(cluster, target));

    public static async Task<IReadOnlyList<LocalMember>> SelectMembersAsync(MeasuredCluster cluster, Target target)
    {
        var leader = await cluster.GetLeaderAsync();
        var followers = cluster.Members.Where(member => member != leader);
        return target switch
        {
            Target.Leader => [leader],
            Target.Followers => [.. followers],
            _ => [leader, .. followers],
        };
    }

    /// <summary>Assigns a client to its connection.</summary>
    public void Add(int client, LoadCall call)
    {
        var connection = _connections[client % _connections.Length];
        connection.Add(call);
        _connectionOf.Add(call, connection);
    }

    /// <summary>Starts a call. Must run on the thread that <see cref="RunAsync"/> starts.</summary>
    public void Start(LoadCall call) => _connectionOf[call].Start(call);

    /// <summary>Starts a call after a delay. Failed calls must be restarted this way.</summary>
    public void StartAfter(TimeSpan pause, LoadCall call) =>
        _paused.Enqueue(call, Stopwatch.GetTimestamp() + (long)(pause.TotalSeconds * Stopwatch.Frequency));

    /// <summary>Starts the calls and serves them on a separate thread until the workload has finished.</summary>
    public Task RunAsync(IEnumerable<LoadCall> calls, Func<bool> hasEnded, CancellationToken stop) => Task.Factory.StartNew(
        () => Run(calls, hasEnded, stop), stop, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public void Dispose()
    {
        foreach (var connection in _connections)
        {
            connection.Dispose();
        }
    }

    private unsafe void Run(IEnumerable<LoadCall> calls, Func<bool> hasEnded, CancellationToken stop)
    {
        var buffer = GC.AllocateUninitializedArray<byte>(BufferBytes, pinned: true);
        var sockets = stackalloc Posix.PollEntry[_connections.Length];
        foreach (var call in calls)
        {
            Start(call);
        }

        for (var lastReady = Stopwatch.GetTimestamp(); !hasEnded();)
        {
            for (var number = 0; number < _connections.Length; number++)
            {
                var connection = _connections[number];
                connection.Flush();
                var wanted = connection.HasUnsent ? Posix.Readable | Posix.Writable : Posix.Readable;
                sockets[number] = new() { Socket = connection.Descriptor, Requested = (short)wanted };
            }

            stop.ThrowIfCancellationRequested();
            if (Posix.Poll(sockets, (nuint)_connections.Length, PollTimeoutMs()) > 0)
            {
                lastReady = Stopwatch.GetTimestamp();
                Serve(sockets, buffer);
            }
            else if (_paused.Count == 0 && Stopwatch.GetElapsedTime(lastReady) > ResponseTimeout)
            {
                throw new TimeoutException($"no response within {ResponseTimeout.TotalSeconds:0} s");
            }

            while (_paused.TryPeek(out var call, out var due) && due <= Stopwatch.GetTimestamp())
            {
                _paused.Dequeue();
                Start(call);
            }
        }
    }

    private unsafe void Serve(Posix.PollEntry* sockets, byte[] buffer)
    {
        for (var number = 0; number < _connections.Length; number++)
        {
            if (sockets[number].Returned != 0)
            {
                _connections[number].Receive(buffer);
                _connections[number].Flush();
            }
        }
    }

    private int PollTimeoutMs() => _paused.TryPeek(out _, out var due)
        ? (int)Math.Clamp(Stopwatch.GetElapsedTime(Stopwatch.GetTimestamp(), due).TotalMilliseconds + 1, 0, CheckIntervalMs)
        : CheckIntervalMs;
}
