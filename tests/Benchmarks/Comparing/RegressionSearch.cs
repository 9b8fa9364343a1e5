// SPDX-License-Identifier: Apache-2.0

namespace Raft.Benchmarks.Comparing;

internal enum Contender
{
    Release,
    Candidate,
}

/// <summary>A cell that was worse in every round, with its values in those rounds.</summary>
internal sealed record Regression(string Name, IReadOnlyList<double> Release, IReadOnlyList<double> Candidate);

internal static class RegressionSearch
{
    /// <summary>Measures both builds in alternating order. Another round follows only while a cell has been worse in all so far.</summary>
    /// <param name="measure">Runs one round. Its second argument names the suspects, or is null in the first round.</param>
    public static async Task<IReadOnlyList<Regression>> FindRegressionsAsync(
        int rounds, Func<Contender, IReadOnlyList<string>?, Task<IEnumerable<Cell>>> measure)
    {
        List<Regression>? suspects = null;
        for (var round = 0; round < rounds && suspects is not []; round++)
        {
            var cells = new Dictionary<Contender, IEnumerable<Cell>>();

            // The first measurement is slower, because the generator compiles its code. For the release, that would clear a real suspect.
            foreach (var build in round % 2 == 1 ? Enum.GetValues<Contender>() : Enum.GetValues<Contender>().Reverse())
                cells[build] = await measure(build, suspects?.ConvertAll(static suspect => suspect.Name));

            var worse =
                from candidate in cells[Contender.Candidate]
                join release in cells[Contender.Release] on candidate.Name equals release.Name
                where candidate.Value > candidate.Limit(release.Value)
                select new Regression(candidate.Name, [release.Value], [candidate.Value]);
            suspects = suspects is null ? [.. worse] :
            [
                .. from earlier in suspects
                   join now in worse on earlier.Name equals now.Name
                   select new Regression(now.Name, [.. earlier.Release, .. now.Release], [.. earlier.Candidate, .. now.Candidate]),
            ];
        }

        return suspects ?? [];
    }
}
