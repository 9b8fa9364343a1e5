// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Threading.Channels;

namespace Raft.Processes;

/// <summary>One connection through a <see cref="TcpRelay"/>.</summary>
public sealed class RelayedConnection
{
    private const int ChunkBytes = 32 * 1024;

    private readonly TcpRelay _relay;
    private readonly Socket _client;
    private readonly TaskCompletionSource _broken = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile string? _opening;
    private volatile bool _isSilent;
    private long _bytesToClient;

    internal RelayedConnection(TcpRelay relay, Socket client) => (_relay, _client) = (relay, client);

    /// <summary>Reads one direction until it ends, and passes on the bytes.</summary>
    public delegate Task Reader(Stream from, Action<byte[]> forward, CancellationToken ended);

    public long BytesToClient => Volatile.Read(ref _bytesToClient);

    public bool IsSilent => _isSilent;

    /// <summary>Closes both sides.</summary>
    public void Break() => _broken.TrySetResult();

    /// <summary>Swallows all further bytes. Neither side learns when the other one closes.</summary>
    public void Silence() => _isSilent = true;

    internal async Task RunAsync(int targetPort, Reader? readRequests, CancellationToken stop)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        using var client = _client;
        using var server = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        client.NoDelay = server.NoDelay = true;
        var forwarding = ForwardAsync();
        await Task.WhenAny(forwarding, _broken.Task);
        await ended.CancelAsync();
        await forwarding.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        async Task ForwardAsync()
        {
            await Task.Delay(_relay.RoundTrip, ended.Token);
            await server.ConnectAsync(IPAddress.Loopback, targetPort, ended.Token);
            await Task.WhenAny(
                PumpAsync(client, server, readRequests ?? ReadChunksAsync, ended.Token),
                PumpAsync(server, client, ReadChunksAsync, ended.Token));
            if (_isSilent)
                await Task.Delay(Timeout.Infinite, ended.Token);
        }
    }

    private static async Task ReadChunksAsync(Stream from, Action<byte[]> forward, CancellationToken ended)
    {
        var buffer = new byte[ChunkBytes];
        while (await from.ReadAsync(buffer, ended) is > 0 and var count)
            forward(buffer[..count]);
    }

    /// <summary>Reading does not wait for sending, so that a delay does not limit the throughput.</summary>
    private async Task PumpAsync(Socket from, Socket to, Reader read, CancellationToken ended)
    {
        var inTransit = Channel.CreateUnbounded<(byte[] Bytes, long ReadAt)>();
        var reading = ReadAsync();
        await foreach (var (bytes, readAt) in inTransit.Reader.ReadAllAsync(ended))
        {
            if ((_relay.RoundTrip / 2) - Stopwatch.GetElapsedTime(readAt) is { Ticks: > 0 } left)
                await Task.Delay((int)Math.Ceiling(left.TotalMilliseconds), ended);
            if (to == _client && _relay.BytesPerSecond is > 0 and var rate)
                await Task.Delay(TimeSpan.FromSeconds((double)bytes.Length / rate), ended);
            await SendAsync(to, bytes, ended);
        }

        await reading;

        async Task ReadAsync()
        {
            await using var stream = new NetworkStream(from);
            await read(stream, bytes => inTransit.Writer.TryWrite((bytes, Stopwatch.GetTimestamp())), ended)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            inTransit.Writer.Complete();
        }
    }

    private async Task SendAsync(Socket to, byte[] bytes, CancellationToken ended)
    {
        if (to != _client)
            _opening ??= Encoding.Latin1.GetString(bytes);
        else if (_relay.SilencedOpening is { } silenced && _opening?.StartsWith(silenced, StringComparison.Ordinal) == true)
            Silence();
        if (_isSilent)
            return;

        await to.SendAsync(bytes, ended);
        if (to == _client)
            Interlocked.Add(ref _bytesToClient, bytes.Length);
    }
}
