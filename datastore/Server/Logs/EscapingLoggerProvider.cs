// SPDX-License-Identifier: Apache-2.0

using Microsoft.Extensions.Logging.Console;
using Raft.Protocol;

namespace Raft.Server.Logs;

/// <summary>Escapes control characters in the text log, because messages contain names that clients have chosen.</summary>
internal sealed class EscapingLoggerProvider(ConsoleLoggerProvider console) : ILoggerProvider
{
    public ILogger CreateLogger(string categoryName) => new EscapingLogger(console.CreateLogger(categoryName));

    /// <summary>The service provider disposes of the console's provider.</summary>
    public void Dispose()
    {
    }

    private sealed class EscapingLogger(ILogger console) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => console.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            var text = exception is null ? formatter(state, null) : $"{formatter(state, exception)} {exception}";
            console.Log(logLevel, eventId, KeyText.Of(text.Replace('\n', ' ')), exception: null, static (line, _) => line);
        }
    }
}
