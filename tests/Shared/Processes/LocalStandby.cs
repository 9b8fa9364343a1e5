// SPDX-License-Identifier: Apache-2.0

using Grpc.Net.Client;
using Raft.Protocol.V1;

namespace Raft.Processes;

/// <summary>Empty members and <c>raft-agent follow</c>, as the guide for plain machines starts them.</summary>
public sealed class LocalStandby(ServerProgram server, int size, string agentPath, string? parentFolder = null) : IAsyncDisposable
{
    private string[] _arguments = [];

    public LocalCluster Cluster { get; } = new(server with { ReadyPath = "/readyz/follows_leader?voter" }, size, parentFolder);

    /// <summary>The most recently started agent, which may have exited.</summary>
    public ChildProcess Agent { get; private set; } = null!;

    /// <summary>Starts the members, and waits until they listen.</summary>
    public async Task StartMembersAsync()
    {
        Cluster.Members.ForEach(member => Cluster.Start(member, "await"));
        foreach (var member in Cluster.Members)
        {
            await LocalCluster.WaitUntilAsync("the member listens", member, async () =>
            {
                // A shared channel would back off after each failed connection.
                using var channel = GrpcChannel.ForAddress(member.PeerUrl);
                return await new Bootstrap.BootstrapClient(channel).IdentityAsync(new()) is not null;
            });
        }
    }

    public Task StartAgentAsync(string sourceEndpoints, params string[] flags)
    {
        _arguments =
        [
            "follow", $"--source-endpoints={sourceEndpoints}", $"--endpoints={Cluster.Endpoints}", $"--scratch-dir={Cluster.Folder}",
            $"--peer-urls={string.Join(',', Cluster.Members.Select(static member => member.PeerUrl))}", .. flags,
        ];
        return RestartAgentAsync();
    }

    /// <summary>Kills the agent if it is running, and starts it again.</summary>
    public async Task RestartAgentAsync()
    {
        if (Agent is not null)
            await Agent.DisposeAsync();
        Agent = ChildProcess.Start(agentPath, _arguments);
    }

    public async ValueTask DisposeAsync()
    {
        if (Agent is not null)
            await Agent.DisposeAsync();
        await Cluster.DisposeAsync();
    }
}
