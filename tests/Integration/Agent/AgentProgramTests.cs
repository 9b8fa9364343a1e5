// SPDX-License-Identifier: Apache-2.0

using System.Text;
using Raft.Agent.Tests.Harness;
using Raft.Agent.Tests.Stores;
using Raft.AgentApi;
using Raft.Processes;

namespace Raft.Agent.Tests;

public sealed class AgentProgramTests
{
    [Theory]
    [InlineData("{}")]
    [InlineData("""{"kind":"unknown"}""")]
    [InlineData("""{"kind":"probe","version":2,"store":{},"namespace":"default"}""")]
    public async Task Rejects_an_invalid_task(string json)
    {
        await using var agent = ChildProcess.Start(AgentProcess.ProgramPath, [], [new(AgentProtocol.TaskVariable, json)]);

        Assert.Equal(AgentExitCodes.InvalidTask, await agent.WaitForExitAsync());
        Assert.StartsWith("RAFT_AGENT_TASK is invalid", agent.Output, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task Reports_an_interruption_by_SIGTERM()
    {
        await using var bucket = await TestBucket.CreateAsync(StoreKind.Swift);
        using var hold = (await bucket.StartProxyAsync()).HoldUploads(afterBytes: 1);
        await using var agent = new AgentProcess(new ProbeTask(bucket.Settings, "default"));
        await hold.Reached.WaitAsync(TimeSpan.FromMinutes(2));

        await agent.Process.TerminateAsync();

        Assert.Equal(AgentFailureReason.Interrupted, (await agent.WaitForResultAsync()).Failure?.Reason);
    }

    [Fact]
    public void The_largest_results_fit_into_a_termination_message()
    {
        var ids = Enumerable.Repeat(new string('x', BackupLocation.IdLengthMax), RetentionResult.IdsMax).ToList();
        AgentResult[] results =
        [
            new() { Failure = new(AgentFailureReason.InternalError, string.Concat(Enumerable.Repeat("\U0001F4BE\"", 5001))) },
            new() { Retention = new(int.MaxValue, int.MaxValue, ids, ids, DateTimeOffset.MaxValue) },
        ];

        foreach (var json in results.Select(AgentProtocol.Encode))
        {
            Assert.InRange(Encoding.UTF8.GetByteCount(json), 1, AgentProtocol.ResultBytesMax);
            Assert.NotNull(AgentProtocol.TryDecodeResult(json));
        }
    }
}
