// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Raft.Client.Commands;

namespace Raft.Agent.Commands;

/// <summary>Writes results to standard output, and messages, warnings and a line of progress to standard error. Thread-safe.</summary>
/// <param name="logsDetails">Whether to write the tasks' informational messages too, as a service does.</param>
internal sealed class CommandOutput(TextWriter output, TextWriter error, bool logsDetails) : ILogger
{
    private const string EraseLine = "\r\e[K";

    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(500);

    private static readonly JsonSerializerOptions JsonOptions = new(JsonSerializerDefaults.Web)
    {
        WriteIndented = true,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        Converters = { new JsonStringEnumConverter() },
    };

    private readonly Lock _lock = new();
    private readonly bool _isInteractive = error == Console.Error && !Console.IsErrorRedirected;
    private bool _showsProgress;

    /// <summary>Formats a time so that <c>--to</c> accepts it.</summary>
    public static string Format(DateTimeOffset? time) => TimeArguments.Format(time?.ToUnixTimeMilliseconds() ?? 0) ?? "-";

    public static string Format(long? number) => number?.ToString(CultureInfo.InvariantCulture) ?? "-";

    /// <summary>Replaces the operator's field in a remedy with the flags that have the same purpose.</summary>
    public static string Adapt(string message) =>
        message.Replace("encryption.previousKeySecretRefs", "--encryption-key-file or --previous-key-files", StringComparison.Ordinal);

    public void Write(string result)
    {
        lock (_lock)
        {
            EraseProgress();
            output.WriteLine(result);
        }
    }

    public void WriteJson<T>(T result) => Write(JsonSerializer.Serialize(result, JsonOptions));

    /// <summary>A message can quote a store or a member, whose text must not control the terminal.</summary>
    public void Say(string message)
    {
        lock (_lock)
        {
            EraseProgress();
            TryShow(string.Concat(message.Select(static c => char.IsControl(c) && c != '\n' ? ' ' : c)) + error.NewLine);
        }
    }

    /// <summary>Waits for long work, and shows its progress on a terminal.</summary>
    public async Task<T> ShowProgressAsync<T>(Task<T> work, Func<string> describe)
    {
        var started = TimeProvider.System.GetTimestamp();
        while (_isInteractive && await Task.WhenAny(work, Task.Delay(ProgressInterval)) != work)
        {
            lock (_lock)
            {
                TryShow($"{EraseLine}{describe()} ({TimeProvider.System.GetElapsedTime(started).TotalSeconds:0} s)");
                _showsProgress = true;
            }
        }

        EraseProgress();
        return await work;
    }

    /// <summary>Asks a question. Anything but yes declines.</summary>
    public async Task<bool> ConfirmAsync(string question, CancellationToken stop)
    {
        await error.WriteAsync($"{question} [y/N] ");
        return (await Task.Run(Console.ReadLine, stop).WaitAsync(stop))?.Trim().ToUpperInvariant() is "Y" or "YES";
    }

    public bool IsEnabled(LogLevel logLevel) => logLevel >= (logsDetails ? LogLevel.Information : LogLevel.Warning);

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel))
            Say((logLevel >= LogLevel.Warning ? "warning: " : "") + Adapt(formatter(state, null)));
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    private void EraseProgress()
    {
        lock (_lock)
        {
            TryShow(_showsProgress ? EraseLine : "");
            _showsProgress = false;
        }
    }

    private void TryShow(string text)
    {
        try
        {
            error.Write(text);
        }
        catch (IOException)
        {
            // The terminal has hung up, and the command must still remove its copies of the data.
        }
    }
}
