// SPDX-License-Identifier: Apache-2.0

namespace Raft.Robustness.Tests.Faults;

/// <summary>Selects the faults for a seed: a sequence of steps, each with one fault or two concurrent faults.</summary>
internal sealed class Schedule(int seed)
{
    private const int StepsPerRound = 9;
    private readonly Random _random = new(seed);

    /// <summary>Plans a short run that injects every fault once, one at a time.</summary>
    public IReadOnlyList<IReadOnlyList<IReadOnlyList<PlannedFault>>> EachOnce() =>
        [.. Shuffled().Select(fault => new[] { Plan(fault, seconds: 3) }).Chunk(StepsPerRound)];

    /// <summary>Plans one round of a long run.</summary>
    public IReadOnlyList<IReadOnlyList<PlannedFault>> Round() => [.. Enumerable.Range(0, StepsPerRound).Select(_ => DrawStep())];

    private PlannedFault[] DrawStep()
    {
        var first = Plan(_random.GetItems(FaultCatalogue.All.ToArray(), 1)[0], seconds: 8);
        if (_random.Next(5) < 3)
            return [first];
        var second = Plan(
            _random.GetItems(FaultCatalogue.All.Where(fault => !fault.ChangesMembers && fault != first.Fault).ToArray(), 1)[0], seconds: 8);
        return [first, second];
    }

    private Fault[] Shuffled()
    {
        var faults = FaultCatalogue.All.ToArray();
        _random.Shuffle(faults);
        return faults;
    }

    private PlannedFault Plan(Fault fault, int seconds) =>
        new(
            fault, _random.Next(2) == 0, _random.Next(100), _random.Next(100),
            TimeSpan.FromMilliseconds(_random.Next(seconds * 600, seconds * 1000)));
}
