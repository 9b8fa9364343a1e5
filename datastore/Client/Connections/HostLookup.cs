// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Sockets;

namespace Raft.Client.Connections;

/// <summary>
/// Finds the addresses of hosts. The system's resolver blocks its thread, for 5 s per silent name server, and cannot be canceled. Each
/// lookup therefore has its own thread, and callers share the lookups in flight. No answer is kept, because a pod can return with another
/// address. Thread-safe.
/// </summary>
/// <param name="resolve">Blocks until it has the addresses.</param>
public sealed class HostLookup(Func<string, IPAddress[]> resolve, TimeProvider time)
{
    /// <summary>A lookup that takes longer may have lost a packet, so a second one starts in addition.</summary>
    public static readonly TimeSpan SlowTime = TimeSpan.FromSeconds(2);

    private readonly Dictionary<(string Host, bool IsSecond), Task<IPAddress[]>> _inFlight = [];

    public static HostLookup System { get; } = new(Dns.GetHostAddresses, TimeProvider.System);

    /// <summary>Has no timeout of its own, because the resolver has one.</summary>
    /// <exception cref="SocketException">The name is unknown, or no name server has answered.</exception>
    public async Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancellation)
    {
        if (IPAddress.TryParse(host, out var address))
            return [address];

        var first = Join(host, isSecond: false);
        await ((Task)first).WaitAsync(SlowTime, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
        var ended = first.IsCompleted
            ? first
            : await Task.WhenAny(first, Join(host, isSecond: true)).WaitAsync(cancellation).ConfigureAwait(false);
        return await ended.ConfigureAwait(false);
    }

    private Task<IPAddress[]> Join(string host, bool isSecond)
    {
        lock (_inFlight)
        {
            if (!_inFlight.TryGetValue((host, isSecond), out var lookup))
            {
                lookup = Task.Factory.StartNew(
                    () => Run(host, isSecond), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
                _inFlight.Add((host, isSecond), lookup);
            }

            return lookup;
        }
    }

    private IPAddress[] Run(string host, bool isSecond)
    {
        try
        {
            return resolve(host);
        }
        catch (SocketException error)
        {
            throw new SocketException((int)error.SocketErrorCode, $"the lookup of the name {host} has failed: {error.Message}");
        }
        finally
        {
            lock (_inFlight)
                _inFlight.Remove((host, isSecond));
        }
    }
}
