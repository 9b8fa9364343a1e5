// SPDX-License-Identifier: Apache-2.0

using System.Net.Sockets;
using Raft.Benchmarks.Bystander;
using Raft.Benchmarks.Http2;
using Raft.Benchmarks.Loads;
using Raft.Benchmarks.Store;
using Raft.Protocol.Etcd;

namespace Raft.Benchmarks.Disturbances;

/// <summary>A machine with one connection, on which it watches the disturbed prefix. It does not decode events, to save CPU time.</summary>
internal sealed class WatchingAgent(Scene scene, User user) : LoadCall
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);
    private static readonly RangeRequest Watched = StoreClient.All(Scene.DisturbedPrefix);

    [ThreadStatic]
    private static byte[]? t_buffer;

    private volatile Socket? _socket;
    private volatile bool _isWatching;
    private volatile byte _lastValueByte;

    public override byte[] Path => Paths.Watch;

    public override byte[] Request { get; } =
        Frame(new WatchRequest { CreateRequest = new() { Key = Watched.Key, RangeEnd = Watched.RangeEnd } });

    public override bool StaysOpen => true;

    public bool IsWatching => _isWatching;

    /// <summary>The last byte of the latest response. If that response has events, this is the end of the latest value.</summary>
    public byte LastValueByte => _lastValueByte;

    /// <summary>Watches until it is canceled, and connects again after a refusal.</summary>
    public async Task RunAsync(CancellationToken end)
    {
        for (; ; await Task.Delay(RetryPause, end))
        {
            using var connection = new Connection(scene.Member.ClientPort, user.Address, scene.BusyToken);
            connection.Add(this);
            connection.Start(this);
            for (connection.Flush(); IsInFlight; connection.Flush())
            {
                _socket = connection.Socket!;
                await ((Task)_socket.ReceiveAsync(Memory<byte>.Empty, end).AsTask()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                end.ThrowIfCancellationRequested();
                connection.Receive(t_buffer ??= GC.AllocateUninitializedArray<byte>(64 * 1024, pinned: true));
            }
        }
    }

    /// <summary>Makes the kernel drop all packets for this agent, as for a machine that is gone. No packet has this minimum TTL.</summary>
    public void Vanish() => _socket!.SetRawSocketOption((int)SocketOptionLevel.IP, Posix.MinimumTtl, BitConverter.GetBytes(255));

    protected override void OnMessage(int bytes) => (_isWatching, _lastValueByte) = (true, LastByte);

    protected override void OnEnd(bool succeeded) => _isWatching = false;
}
