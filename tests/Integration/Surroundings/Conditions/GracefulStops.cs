// SPDX-License-Identifier: Apache-2.0

using Raft.Processes;
using Raft.Surroundings.Tests.Applications;
using Raft.Surroundings.Tests.Callers;
using Raft.Surroundings.Tests.Trials;
using Raft.Surroundings.Tests.Verdicts;

namespace Raft.Surroundings.Tests.Conditions;

/// <summary>Several rolling restarts, in which no call of a client that lists all members may fail.</summary>
internal class GracefulStops(bool usesTls) : Condition
{
    /// <summary>The Node.js library shuns a member for five seconds after it has failed, so three stops must not fit into these.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2.5);

    public override string Name => usesTls ? "stops-tls" : "stops-plain";

    public override bool IsBusy => true;

    public override bool UsesTls => usesTls;

    /// <summary>python-etcd3 cannot log in again.</summary>
    public override bool UsesAuthentication => false;

    public override IReadOnlyList<Application> Applications => CallingApplication.OfEachLibrary;

    public override TimeSpan Tolerance => Application.CallTimeout;

    public override TimeSpan Patience => TimeSpan.FromSeconds(20);

    protected virtual int Rounds => 5;

    public override async Task HappenAsync(TrialScene scene)
    {
        var track = new StopTrack(scene.Timeline) { WorstAllowed = ClientVerdict.Unaffected };
        scene.Tracks.Add(track);
        for (var round = 0; round < Rounds; round++)
        {
            // In a fixed order, the leadership could always move to the member that stops next.
            foreach (var member in await scene.ListLeaderLastAsync())
                await RestartAsync(scene, member, track);
        }
    }

    private static async Task RestartAsync(TrialScene scene, LocalMember member, StopTrack track)
    {
        scene.Log("trial", $"member {member.Name} gets SIGTERM");
        var signalled = scene.Timeline.Now;
        await member.Process!.TerminateAsync();
        track.Stops.Add(new(signalled, scene.Timeline.Now));
        scene.Restart(member);
        await scene.Cluster.WaitUntilReadyAsync(member);
        await Task.Delay(Pause);
    }
}
