// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Sockets;

namespace Raft.Client.Connections;

/// <summary>Connects to the first address of a host that responds (RFC 8305). .NET alone waits for each address to time out.</summary>
public static class HostDialer
{
    private static readonly TimeSpan AttemptDelay = TimeSpan.FromMilliseconds(150);

    /// <summary>A <see cref="SocketsHttpHandler.ConnectCallback"/>.</summary>
    public static ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation) =>
        ConnectAsync(context.DnsEndPoint.Host, context.DnsEndPoint.Port, cancellation);

    /// <exception cref="SocketException">The name is unknown, or all addresses have failed.</exception>
    public static async ValueTask<Stream> ConnectAsync(string host, int port, CancellationToken cancellation)
    {
        var addresses = await HostLookup.System.ResolveAsync(host, cancellation).ConfigureAwait(false);
        return new NetworkStream(await ConnectAsync(addresses, port, cancellation).ConfigureAwait(false), ownsSocket: true);
    }

    public static async Task<Socket> ConnectAsync(IPAddress[] addresses, int port, CancellationToken cancellation)
    {
        // The address families take turns, because a firewall usually drops all addresses of one.
        var remaining = new Queue<IPAddress>(addresses.GroupBy(address => address.AddressFamily).SelectMany(family => family.Index())
            .OrderBy(turn => turn.Index).Select(turn => turn.Item));
        using var decided = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var (attempts, last) = (new List<Task<Socket>>(), (Task<Socket>?)null);
        while (last?.IsCompletedSuccessfully != true && remaining.Count + attempts.Count > 0)
        {
            if (remaining.TryDequeue(out var next))
                attempts.Add(ConnectAsync(new IPEndPoint(next, port), decided.Token));
            Task[] events = remaining.Count > 0 ? [.. attempts, Task.Delay(AttemptDelay, decided.Token)] : [.. attempts];
            if (await Task.WhenAny(events).ConfigureAwait(false) is Task<Socket> ended && attempts.Remove(ended))
                last = ended;
        }

        await decided.CancelAsync().ConfigureAwait(false);
        await ((Task)Task.WhenAll(attempts)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var unused in attempts.Where(attempt => attempt.IsCompletedSuccessfully))
            (await unused.ConfigureAwait(false)).Dispose();
        return await (last ?? throw new SocketException((int)SocketError.HostNotFound)).ConfigureAwait(false);
    }

    private static async Task<Socket> ConnectAsync(IPEndPoint address, CancellationToken cancellation)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(address, cancellation).ConfigureAwait(false);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
