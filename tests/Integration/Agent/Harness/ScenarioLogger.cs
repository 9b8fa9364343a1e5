// SPDX-License-Identifier: Apache-2.0

using Microsoft.Extensions.Logging;

namespace Raft.Agent.Tests.Harness;

/// <summary>Writes the agent's log to the output of the current test.</summary>
internal sealed class ScenarioLogger : ILogger
{
    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        TestContext.Current.TestOutputHelper?.WriteLine($"{DateTime.UtcNow:HH:mm:ss.fff} {formatter(state, exception)} {exception}");
    }
}
