// SPDX-License-Identifier: Apache-2.0

namespace Raft.Benchmarks.Commands;

/// <summary>Records the time of each command under its title.</summary>
internal sealed class CommandRows(Action<string, double> record)
{
    private const int RunsMax = 5;
    private const double EnoughMilliseconds = 300;

    /// <summary>Records the median of a few runs if the command is short, and otherwise its only run.</summary>
    public async Task MeasureAsync(string title, Func<Task<TimeSpan>> run)
    {
        List<double> times = [];
        while (times.Count < RunsMax && times.Sum() < EnoughMilliseconds)
        {
            var time = await run();
            times.Add(time.TotalMilliseconds);
        }

        times.Sort();
        record(title, times[(times.Count - 1) / 2]);
    }

    /// <summary>Records a command that would have less to do in a second run.</summary>
    public async Task MeasureOnceAsync(string title, Func<Task<TimeSpan>> run)
    {
        var time = await run();
        record(title, time.TotalMilliseconds);
    }
}
