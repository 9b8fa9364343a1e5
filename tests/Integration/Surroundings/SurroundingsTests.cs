// SPDX-License-Identifier: Apache-2.0

using Raft.Processes;
using Raft.Surroundings.Tests.Conditions;
using Raft.Surroundings.Tests.Trials;

namespace Raft.Surroundings.Tests;

/// <summary>Checks what does not depend on timing, and so needs no control. <c>run.sh</c> also compares delays and errors.</summary>
[Trait("Needs", "programs")]
public sealed class SurroundingsTests
{
    [Fact]
    public async Task No_client_gets_stuck_or_a_wrong_result()
    {
        var problem = await TrialProcess.FindProblemAsync();
        Assert.SkipWhen(problem is not null, problem ?? "");
        var logs = Directory.CreateTempSubdirectory("raft-surroundings-");
        var queue = new TrialQueue(logs, TestContext.Current.CancellationToken);
        var conditions = ConditionList.All.Where(static condition => condition.IsIndependentOfTiming).ToList();

        var trials = await Task.WhenAll(conditions.Select(condition => queue.RunAsync(condition, ServerProgram.Raft)));

        var failures = string.Join(
            '\n',
            from trial in conditions.Zip(trials)
            from outcome in trial.Second
            where !outcome.HasRecovered
            select $"{trial.First.Name}, {outcome.Subject}: {outcome} ({outcome.Detail})");
        Assert.True(failures is "", $"{failures}\nThe logs are in {logs.FullName}.");
        logs.Delete(recursive: true);
    }
}
