// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Raft.Transport.Tests;

/// <summary>Records log messages and lets tests wait for a specific message.</summary>
internal sealed class TestLog : ILoggerProvider, ILogger
{
    private readonly ConcurrentQueue<string> _lines = new();

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        _lines.Enqueue(formatter(state, exception));

    /// <summary>Waits until a logged message contains the given text.</summary>
    public Task UntilContainsAsync(string text) =>
        Until.TrueAsync($"the log contains '{text}'", () => _lines.Any(line => line.Contains(text, StringComparison.Ordinal)));

    public void Dispose()
    {
    }
}
