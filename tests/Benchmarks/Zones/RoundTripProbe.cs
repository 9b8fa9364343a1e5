// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Raft.Benchmarks.Reports;

namespace Raft.Benchmarks.Zones;

/// <summary>Measures the round trip through a <see cref="ZoneRelay"/> during a workload, to show that relays keep their delay.</summary>
internal static class RoundTripProbe
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    /// <returns>The median in milliseconds.</returns>
    public static async Task<double> MeasureDuringAsync(Task workload, TimeSpan roundTrip)
    {
        using var echo = new TcpListener(IPAddress.Loopback, 0);
        echo.Start();
        using var relay = new ZoneRelay(((IPEndPoint)echo.LocalEndpoint).Port, roundTrip);
        using var client = new TcpClient($"{IPAddress.Loopback}", relay.Port) { NoDelay = true };
        using var server = echo.AcceptSocket();
        server.NoDelay = true;

        var times = new List<double>();
        await ZoneRelay.RunOnThread(() =>
        {
            var message = new byte[1];
            do
            {
                var started = Stopwatch.GetTimestamp();
                client.Client.Send(message);
                server.Receive(message);
                server.Send(message);
                client.Client.Receive(message);
                times.Add(Stopwatch.GetElapsedTime(started).TotalMilliseconds);
                Thread.Sleep(Pause);
            }
            while (!workload.IsCompleted);
        });
        await workload;
        return new Series(times).Median!.Value;
    }
}
