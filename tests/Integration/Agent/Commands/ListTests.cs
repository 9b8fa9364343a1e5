// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Layout;
using Raft.Agent.Tests.Harness;

namespace Raft.Agent.Tests.Commands;

public sealed class ListTests
{
    [Fact]
    public async Task The_check_of_the_age_fails_if_the_archive_has_ended_although_a_backup_is_recent()
    {
        await using var scenario = await BackupScenario.StartAsync();
        var variables = CommandRun.VariablesOf(scenario);
        await CommandRun.OfAsync(variables, ["backup"]);
        await using (var archiver = scenario.StartArchiver())
            await scenario.WaitUntilArchivedAsync(archiver);
        var current = await CommandRun.OfAsync(variables, ["list", "--max-age", "1h"]);
        Assert.Contains("Timeline of default/sample", current.Output, StringComparison.Ordinal);

        using var repository = scenario.OpenRepository();
        var chain = (await LogArchive.ReadAsync(repository, scenario.Location, default)).Newest!;
        var name = ChainHead.GetName(scenario.Location, chain.Start);
        var head = chain.Head! with { CompleteAt = DateTimeOffset.UtcNow.AddHours(-2) };
        await repository.Store.PutAsync(name, await repository.SealAsync(name, head, default), default);

        var ended = await CommandRun.OfAsync(variables, ["list", "--max-age", "1h"], expected: 1);
        Assert.StartsWith("error: The archive ends at", ended.Error, StringComparison.Ordinal);
    }
}
