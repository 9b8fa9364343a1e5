// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Text;

namespace Raft.Benchmarks.Commands;

/// <summary>A program whose commands are timed from the start of the process to its exit.</summary>
internal sealed class TimedProgram(string path, IReadOnlyDictionary<string, string> variables, CancellationToken stop)
{
    private const int QuotedCharacters = 2_000;

    /// <param name="expected">A text in the standard output or error which shows that the command has done its work.</param>
    /// <exception cref="InvalidOperationException">The command has failed, or has not printed that text.</exception>
    public async Task<TimeSpan> RunAsync(string[] arguments, string expected)
    {
        var start = new ProcessStartInfo(path, arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        foreach (var (name, value) in variables)
            start.Environment[name] = value;

        // The output is decoded after the measurement, because it can have many megabytes.
        using var output = new MemoryStream();
        var started = Stopwatch.GetTimestamp();
        using var process = Process.Start(start)!;
        await using var kill = stop.Register(process.Kill);
        var errors = process.StandardError.ReadToEndAsync(stop);
        await process.StandardOutput.BaseStream.CopyToAsync(output, stop);
        await process.WaitForExitAsync(stop);
        var time = Stopwatch.GetElapsedTime(started);

        var text = await errors + Encoding.UTF8.GetString(output.ToArray());
        if (process.ExitCode == 0 && text.Contains(expected, StringComparison.Ordinal))
            return time;

        var command = Shorten($"{path} {string.Join(' ', arguments)}");
        throw new InvalidOperationException(
            $"'{command}' should succeed and print '{Shorten(expected)}', but has exited with {process.ExitCode}:\n{Shorten(text)}");
    }

    private static string Shorten(string text) => text.Length <= QuotedCharacters ? text : $"{text[..QuotedCharacters]} ...";
}
