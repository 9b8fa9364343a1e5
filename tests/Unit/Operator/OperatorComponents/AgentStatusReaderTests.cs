// SPDX-License-Identifier: Apache-2.0

using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;
using Raft.AgentApi;
using Raft.Operator.Effects.Agents;

namespace Raft.OperatorComponents.Tests;

public sealed class AgentStatusReaderTests
{
    [Fact]
    public async Task Reads_a_status_and_treats_all_other_responses_as_unknown()
    {
        var status = new AgentStatus { Archive = new(ArchiverState.Archiving) { Index = 7 } };
        var body = AgentProtocol.Encode(status);
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        await using var agent = builder.Build();
        agent.Urls.Add("http://127.0.0.1:0");
        agent.MapGet(AgentProtocol.StatusPath, () => body);
        await agent.StartAsync();
        using var reader = new AgentStatusReader(new Uri(agent.Urls.Single()).Port);

        await Until.TrueAsync("the status is read", async () => await ReadAsync() == status);
        body += new string(' ', 1 << 20);
        Assert.Null(await ReadAsync());
        body = "<html>";
        Assert.Null(await ReadAsync());
        await agent.StopAsync();
        Assert.Null(await ReadAsync());

        Task<AgentStatus?> ReadAsync() => reader.ReadAsync("127.0.0.1", TestContext.Current.CancellationToken);
    }
}
