// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;

namespace Raft.Fuzzing.Tests;

/// <summary>
/// Runs the corpus of a target and then mutated inputs. An input fails if it exceeds the time or memory limit, or causes an undocumented
/// exception.
/// </summary>
internal sealed class Fuzzer(IFuzzTarget target, int seed)
{
    /// <summary>The time limit for processing one input. It is generous even for a busy machine.</summary>
    private static readonly TimeSpan InputTimeout = TimeSpan.FromSeconds(60);

    private readonly List<(byte[] Input, string Finding)> _failures = [];
    private long _startedAt;
    private byte[] _input = [];

    /// <summary>Number of inputs by outcome.</summary>
    public SortedDictionary<string, int> Outcomes { get; } = new(StringComparer.Ordinal);

    /// <summary>Maximum number of bytes that a single input has allocated.</summary>
    public long AllocatedBytesMax { get; private set; }

    /// <summary>Runs the corpus and then mutated inputs.</summary>
    /// <param name="continues">Whether to run another mutated input, given the number of inputs run so far.</param>
    /// <returns>The failed inputs, with a description of each failure.</returns>
    public IReadOnlyList<(byte[] Input, string Finding)> Run(Func<int, bool> continues)
    {
        // Run the inputs on a separate thread, so that the calling thread can detect a hang.
        var thread = new Thread(() => RunAll(continues)) { IsBackground = true, Name = $"fuzzing {target.Name}" };
        thread.Start();
        while (!thread.Join(TimeSpan.FromMilliseconds(200)))
        {
            var startedAt = Volatile.Read(ref _startedAt);
            if (startedAt != 0 && Stopwatch.GetElapsedTime(startedAt) > InputTimeout)
                return [.. _failures, (_input, $"did not end within {InputTimeout.TotalSeconds} s")];
        }

        return _failures;
    }

    private void RunAll(Func<int, bool> continues)
    {
        var corpus = Corpus.Read(target);
        foreach (var (name, input) in corpus)
            RunOne(input, name);
        var inputs = corpus.Select(static item => item.Input).Where(static input => input.Length > 0).ToList();
        var mutator = new Mutator(seed);
        for (var count = 0; inputs.Count > 0 && _failures.Count < 20 && continues(count); count++)
            RunOne(mutator.Mutate(inputs[mutator.Next(inputs.Count)], inputs), $"mutated input {count} of seed {seed}");
    }

    private void RunOne(byte[] input, string name)
    {
        _input = input;
        Volatile.Write(ref _startedAt, Stopwatch.GetTimestamp());
        var allocated = GC.GetAllocatedBytesForCurrentThread();
        string outcome;
        try
        {
            outcome = target.Run(input);
        }
        catch (Exception error)
        {
            outcome = "failed";
            _failures.Add((input, $"{name}: {error}"));
        }

        Volatile.Write(ref _startedAt, 0);
        allocated = GC.GetAllocatedBytesForCurrentThread() - allocated;
        AllocatedBytesMax = Math.Max(AllocatedBytesMax, allocated);
        if (allocated > target.AllocationBytesMax)
            _failures.Add((input, $"{name}: allocated {allocated} bytes"));
        Outcomes[outcome] = Outcomes.GetValueOrDefault(outcome) + 1;
    }
}
