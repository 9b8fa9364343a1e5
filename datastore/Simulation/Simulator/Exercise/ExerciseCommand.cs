// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Simulation.Timeline;
using Raft.World.Checks;

namespace Raft.Simulation.Exercise;

/// <summary>The output of <c>make exercise</c>.</summary>
/// <param name="pages">The directory for timelines.</param>
internal sealed class ExerciseCommand(ConsensusRules answers, string pages, TextWriter output)
{
    /// <summary>Far more than a stage needs. It ends the wait for an answer that never returns.</summary>
    public TimeSpan TimeLimit { get; init; } = TimeSpan.FromMinutes(2);

    /// <returns>The exit code.</returns>
    public int Run(string name, bool givesHint)
    {
        var stage = ExerciseStage.All.FirstOrDefault(one => one.Name.Equals(name.Trim(), StringComparison.OrdinalIgnoreCase));
        if (stage is null)
            return ListStages(name);

        output.WriteLine($"{stage.Name}: {stage.Question} ({stage.Reading})\n");
        var grading = Task.Factory.StartNew(
            () => Grade(stage, givesHint), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        if (grading.Wait(TimeLimit))
            return grading.Result ? 0 : 1;
        output.WriteLine("FAILED: the runs do not end. Does one of your answers loop or wait?");
        return 1;
    }

    private int ListStages(string name)
    {
        output.WriteLine(
            name is "" ? "Write your answers in MyRules.cs. The stages can be done in any order:\n" : $"Unknown stage '{name}'.\n");
        foreach (var stage in ExerciseStage.All)
            output.WriteLine($"  {stage.Name,-12} {stage.Question}\n  {"",-12} ({stage.Reading})");
        output.WriteLine($"\nCheck a stage with: make exercise STAGE={ExerciseStage.All[0].Name}");
        return name is "" ? 0 : 2;
    }

    private bool Grade(ExerciseStage stage, bool givesHint)
    {
        var grader = new Grader(stage, answers);
        if (grader.FindUnanswered() is [_, ..] unanswered)
        {
            output.WriteLine($"NOT ANSWERED in MyRules.cs: {string.Join(", ", unanswered)}");
            return Fail(stage, givesHint ? unanswered : null);
        }

        if (grader.FindViolation() is not var (run, violation))
        {
            if (grader.FindRareOrder() is var (decision, found))
            {
                Describe(found.Violation.Rule, found.Violation.Observation);
                output.WriteLine(
                    "  Random runs have missed this order of events (datastore/Simulation/World/README.md explains the words):");
                output.WriteLine(found.Listing);
                return Fail(stage, givesHint ? [decision] : null);
            }

            output.WriteLine($"PASSED: {grader.Runs.Count} runs were safe and made progress.");
            output.WriteLine(ExerciseStage.All.SkipWhile(one => one != stage).Skip(1).FirstOrDefault() is { } next
                ? $"Next: make exercise STAGE={next.Name}"
                : "That was the last stage. docs/tutorials/write-raft.md continues with a test of your own.");
            return true;
        }

        var timeline = new TimelineRecorder(run.Seed, $"The stage {stage.Name} has failed in a run {run.Description}.")
        {
            OpensAtViolation = true,
        };
        run.Execute(answers, stage.Hints.Keys, timeline);
        var page = Path.GetFullPath(Path.Combine(pages, $"{stage.Name}.html"));
        timeline.WriteHtml(page);
        Describe(violation.Rule, violation.Observation);
        output.WriteLine($"  seed:      {run.Seed}, a run {run.Description}");
        output.WriteLine($"  timeline:  {page}");
        return Fail(stage, givesHint ? grader.FindSuspects(run) : null);
    }

    private void Describe(SafetyRule rule, string observation)
    {
        output.WriteLine($"FAILED: {rule.Name}");
        output.WriteLine($"  must hold: {rule.Explanation}");
        output.WriteLine($"  happened:  {observation}");
    }

    private bool Fail(ExerciseStage stage, List<string>? hinted)
    {
        output.WriteLine();
        foreach (var line in hinted?.Select(decision => $"Hint for {decision}: {stage.Hints[decision]}") ?? [])
            output.WriteLine(line);
        if (hinted is null)
            output.WriteLine($"For a hint: make exercise STAGE={stage.Name} HINT=1");
        return false;
    }
}
