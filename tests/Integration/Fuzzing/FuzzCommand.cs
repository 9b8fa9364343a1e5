// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Raft.Fuzzing.Tests.Targets;

namespace Raft.Fuzzing.Tests;

/// <summary>The command-line interface of the fuzzer. See <c>run.sh</c> for the options.</summary>
internal sealed class FuzzCommand
{
    private double _minutes;
    private int _seed = 1;
    private string? _target;
    private bool _replacesSeeds;

    public static IReadOnlyList<IFuzzTarget> Targets { get; } =
    [
        new LogTarget(), new SnapshotTarget(), new PeerTarget(), new RequestTarget(), new RecordTarget(), new GatewayTarget(),
        new RestoreTarget(),
        new BoltTarget(),
        new TokenTarget(), new MetadataTarget(),
    ];

    /// <summary>Parses the arguments. Returns false if they are meant for the test runner.</summary>
    public static bool TryParse(string[] args, [NotNullWhen(true)] out FuzzCommand? command)
    {
        command = new();
        for (var i = 0; i < args.Length; i++)
        {
            var value = i + 1 < args.Length ? args[i + 1] : "";
            switch (args[i])
            {
                case "--write-corpus":
                    command._replacesSeeds = true;
                    continue;
                case "--minutes" when double.TryParse(value, CultureInfo.InvariantCulture, out command._minutes):
                case "--seed" when int.TryParse(value, CultureInfo.InvariantCulture, out command._seed):
                    break;
                case "--target" when Targets.Any(target => target.Name == value):
                    command._target = value;
                    break;
                default:
                    command = null;
                    return false;
            }

            i++;
        }

        return command._replacesSeeds || command._minutes > 0;
    }

    /// <summary>Fuzzes each target for an equal share of the time, and adds failing inputs to the corpus.</summary>
    /// <returns>The exit code: 0 if no input failed.</returns>
    public int Run()
    {
        var targets = Targets.Where(target => _target is null || target.Name == _target).ToList();
        var failed = 0;
        foreach (var target in targets)
        {
            if (_replacesSeeds)
            {
                Corpus.ReplaceSeeds(target);
                continue;
            }

            var started = Stopwatch.GetTimestamp();
            var duration = TimeSpan.FromMinutes(_minutes) / targets.Count;
            var fuzzer = new Fuzzer(target, _seed);
            var failures = fuzzer.Run(_ => Stopwatch.GetElapsedTime(started) < duration);
            Console.WriteLine(
                $"{target.Name}: {string.Join(", ", fuzzer.Outcomes.Select(static outcome => $"{outcome.Value} {outcome.Key}"))}; "
                + $"at most {fuzzer.AllocatedBytesMax / 1024} KiB allocated per input");
            foreach (var (input, finding) in failures)
                Console.WriteLine($"FAILED {Corpus.AddFailed(target, input)}{Environment.NewLine}{finding}");
            failed += failures.Count;
        }

        return failed == 0 ? 0 : 1;
    }
}
