// SPDX-License-Identifier: Apache-2.0

using Grpc.Net.Client;
using Raft.AgentApi;
using Raft.Processes;
using Raft.Protocol.V1;

namespace Raft.Agent.Tests.Harness;

/// <summary>The first member of a new cluster. It starts without an identity.</summary>
internal sealed class RestoreDestination : IAsyncDisposable
{
    public const ulong ClusterId = 0xF000_0000_0000_0001;

    private readonly LocalCluster _cluster;

    private RestoreDestination(ServerProgram program) => _cluster = new(program, size: 1);

    public LocalMember Member => _cluster.Members[0];

    public GrpcChannel Channel => _cluster.GetChannel(Member);

    public static async Task<RestoreDestination> StartAsync(ServerProgram? program = null)
    {
        var destination = new RestoreDestination(program ?? ServerProgram.Raft);
        await destination.StartMemberAsync();
        return destination;
    }

    public RestoreTask CreateTask(StoreSettings store, RestoreOrigin origin) =>
        new(store, origin, new MemberAccess([new(Member.Name, Member.PeerUrl)]), ClusterId, MemberId: 7, BumpRevision: 0);

    public async Task KillAndRestartAsync()
    {
        await Member.Process!.DisposeAsync();
        await StartMemberAsync();
    }

    public Task WaitUntilReadyAsync() => _cluster.WaitUntilReadyAsync();

    public async Task AssertUninitializedAsync() => Assert.Equal(IdentityResponse.Types.State.Awaiting, (await GetIdentityAsync()).State);

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    private Task StartMemberAsync()
    {
        _cluster.Start(Member, "await");
        return LocalCluster.WaitUntilAsync("the member listens", Member, async () => await GetIdentityAsync() is not null);
    }

    private async Task<IdentityResponse> GetIdentityAsync()
    {
        // Use a new channel, because a shared channel would back off after each failed connection attempt.
        using var channel = GrpcChannel.ForAddress(Member.PeerUrl);
        return await new Bootstrap.BootstrapClient(channel).IdentityAsync(new());
    }
}
