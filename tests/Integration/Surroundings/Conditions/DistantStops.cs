// SPDX-License-Identifier: Apache-2.0

using Raft.Processes;
using Raft.Surroundings.Tests.Applications;
using Raft.Surroundings.Tests.Callers;
using Raft.Surroundings.Tests.Trials;

namespace Raft.Surroundings.Tests.Conditions;

/// <summary>Graceful stops during calls of several kinds and sizes. Over a delayed link, many of them cross the announcement.</summary>
internal sealed class DistantStops() : GracefulStops(usesTls: false)
{
    private static readonly TimeSpan RoundTrip = TimeSpan.FromMilliseconds(50);

    public override string Name => "stops-distant";

    public override IReadOnlyList<Application> Applications => CallingApplication.WithVariedCalls;

    protected override int Rounds => 3;

    public override Task PrepareAsync(TrialScene scene)
    {
        scene.Links.AddRange(scene.Cluster.Members.Select(static member => new TcpRelay(member.ClientPort) { RoundTrip = RoundTrip }));
        return Task.CompletedTask;
    }
}
