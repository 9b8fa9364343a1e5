// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;

namespace Raft.Agent.Tests.Following;

/// <summary>Delays the logins in an HTTP/2 connection without TLS. Pings and other calls overtake them, as in a busy server.</summary>
internal sealed class LoginDelay(byte[] password)
{
    private const int PrefaceBytes = 24;
    private const int HeaderBytes = 9;
    private const byte DataFrame = 0;

    public TimeSpan Duration { get; set; }

    /// <inheritdoc cref="Processes.RelayedConnection.Reader"/>
    public async Task ReadAsync(Stream from, Action<byte[]> forward, CancellationToken ended)
    {
        var preface = new byte[PrefaceBytes];
        await from.ReadExactlyAsync(preface, ended);
        forward(preface);

        var delayedStreams = new Dictionary<int, Task>();
        while (true)
        {
            var frame = new byte[HeaderBytes];
            await from.ReadExactlyAsync(frame, ended);
            var (length, type) = ((int)(BinaryPrimitives.ReadUInt32BigEndian(frame) >> 8), frame[3]);
            var stream = BinaryPrimitives.ReadInt32BigEndian(frame.AsSpan(5));
            Array.Resize(ref frame, HeaderBytes + length);
            await from.ReadExactlyAsync(frame.AsMemory(HeaderBytes), ended);

            if (Duration > TimeSpan.Zero && type == DataFrame && frame.AsSpan().IndexOf(password) >= 0)
                delayedStreams[stream] = Task.Delay(Duration, ended);
            if (delayedStreams.TryGetValue(stream, out var earlier))
                delayedStreams[stream] = ForwardAfterAsync(earlier, frame);
            else
                forward(frame);
        }

        async Task ForwardAfterAsync(Task earlier, byte[] frame)
        {
            await earlier;
            forward(frame);
        }
    }
}
