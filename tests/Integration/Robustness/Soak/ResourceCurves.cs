// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Raft.Robustness.Tests.Testbed;

namespace Raft.Robustness.Tests.Soak;

/// <summary>Samples the resources of a member once per second.</summary>
internal sealed class ResourceCurves(TestbedMember member)
{
    private const double Mebibyte = 1 << 20;

    /// <summary>The spare log's limit for a small store, and the segments that are about to be deleted.</summary>
    private const double SpareLogMebibytes = 256 + 32;

    public IReadOnlyList<Curve> All { get; } =
    [
        new("anonymous memory", " MiB"), new("descriptors", "") { HasBursts = true }, new("threads", ""), new("metric series", ""),
        new("disk without the spare log", " MiB"), new("spare log", " MiB", SpareLogMebibytes),
    ];

    public string DescribeLatest()
    {
        lock (All)
            return string.Join(", ", All.Select(curve => $"{curve.Name} {curve.Samples.LastOrDefault():N0}{curve.Unit}"));
    }

    public async Task SampleAsync(CancellationToken stop)
    {
        using var http = new HttpClient(new SocketsHttpHandler { SslOptions = member.Access!.OptionsFor(TestbedAccess.Administrator) });
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        while (await timer.WaitForNextTickAsync(CancellationToken.None) && !stop.IsCancellationRequested)
        {
            try
            {
                var metrics = await http.GetStringAsync(new Uri($"{member.ClientUrl}/metrics"), CancellationToken.None);
                var files = new DirectoryInfo(member.Disk.DataDirectory).GetFiles("*", SearchOption.AllDirectories)
                    .ToLookup(file => file.Extension == ".spare", file => file.Length / Mebibyte);
                double[] values =
                [
                    ReadStatus("RssAnon:") / 1024, Directory.GetFileSystemEntries($"/proc/{member.ProcessId}/fd").Length,
                    ReadStatus("Threads:"), metrics.Split('\n').Count(line => line is [not '#', ..]), files[false].Sum(), files[true].Sum(),
                ];
                lock (All)
                {
                    foreach (var (curve, value) in All.Zip(values))
                        curve.Samples.Add(value);
                }
            }
            catch (Exception error) when (error is IOException or HttpRequestException or InvalidOperationException)
            {
                // A file has just been deleted, or the member has exited, which the run reports.
            }
        }
    }

    private double ReadStatus(string name) => double.Parse(
        File.ReadLines($"/proc/{member.ProcessId}/status").First(line => line.StartsWith(name, StringComparison.Ordinal))[name.Length..]
            .Trim().Split(' ')[0],
        CultureInfo.InvariantCulture);
}
