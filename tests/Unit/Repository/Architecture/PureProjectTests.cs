// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;

namespace Raft.Architecture.Tests;

/// <summary>
/// Verifies that pure projects are deterministic: the time, random numbers, files and the network are inputs, and there are no threads or
/// locks. The simulator relies on this to reproduce a run from its seed.
/// </summary>
public sealed partial class PureProjectTests
{
    [Theory]
    [InlineData("datastore/Consensus")]
    [InlineData("datastore/KeyValue")]
    [InlineData("operator/Planning")]
    public void Pure_projects_do_not_use_clocks_randomness_threads_locks_or_IO(string project)
    {
        var violations =
            from file in SourceTree.Sources(project)
            from line in File.ReadLines(file.FullName).Select((text, index) => (text, number: index + 1))
            where !line.text.TrimStart().StartsWith("//", StringComparison.Ordinal) && IsImpure(line.text)
            select $"{file.Name}:{line.number}: {line.text.Trim()}";

        Assert.Empty(violations);
    }

    [Fact]
    public void The_planner_decides_by_previous_conditions_only_through_its_recorded_progress()
    {
        var readers =
            from file in SourceTree.Sources("operator/Planning")
            where file.Directory!.Name is "Planning" or "Rules" or "Recovery"
            where File.ReadAllText(file.FullName).Contains(".Conditions", StringComparison.Ordinal)
            select file.Name;

        // A plan reads only its own, new conditions.
        Assert.Equal(["Plan.cs", "RecordedProgress.cs"], readers.Order());
    }

    [Theory]
    [InlineData("var now = DateTime.UtcNow;")]
    [InlineData("new Random().Next()")]
    [InlineData("await Task.Delay(1);")]
    [InlineData("File.ReadAllText(path)")]
    [InlineData("using System.Net.Sockets;")]
    [InlineData("lock (_lock)")]
    [InlineData("private readonly Lock _lock = new();")]
    [InlineData("Interlocked.Increment(ref _count);")]
    [InlineData("Volatile.Read(ref _count)")]
    [InlineData("private volatile bool _isClosed;")]
    [InlineData("Monitor.Enter(_gate);")]
    [InlineData("private readonly ConcurrentDictionary<string, int> _counts = new();")]
    public void Detects_impure_code(string line) => Assert.True(IsImpure(line));

    private static bool IsImpure(string line) => Input().IsMatch(line) || Concurrency().IsMatch(line);

    [GeneratedRegex(@"\b(DateTime(Offset)?\.(Utc)?Now|Stopwatch|Environment\.TickCount|TimeProvider|new Random\b|Random\.Shared"
        + @"|Guid\.NewGuid|RandomNumberGenerator|File\.|Directory\.|System\.IO\b|System\.Net\b|Console\.)")]
    private static partial Regex Input();

    [GeneratedRegex(@"\b(Thread\.|Task\.|await |Parallel\.|lock \(|Lock _|Interlocked|Volatile|volatile |Monitor\.|Concurrent[A-Z]\w+<"
        + @"|Mutex|Semaphore\w*|ReaderWriterLock\w*|SpinLock|SpinWait|ThreadLocal|AsyncLocal|System\.Threading\b)")]
    private static partial Regex Concurrency();
}
