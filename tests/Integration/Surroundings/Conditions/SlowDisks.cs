// SPDX-License-Identifier: Apache-2.0

using Raft.Processes;
using Raft.Surroundings.Tests.Applications;
using Raft.Surroundings.Tests.Trials;
using Raft.Surroundings.Tests.Verdicts;

namespace Raft.Surroundings.Tests.Conditions;

/// <summary>All syncs are slow, while a hundred more clients watch the key and eight others write.</summary>
internal sealed class SlowDisks : Condition
{
    private const int Watchers = 100, Writers = 8;

    private static readonly TimeSpan Sync = TimeSpan.FromMilliseconds(30);

    public override string Name => "slow-disks";

    public override bool IsBusy => true;

    /// <summary>A write waits for a few syncs in a row.</summary>
    public override TimeSpan Tolerance => 8 * Sync;

    public override async Task PrepareAsync(TrialScene scene)
    {
        var launcher = await SlowSyncs.CreateLauncherAsync(scene.Folder, Sync);
        scene.Cluster.Members.ForEach(member => member.Launcher = launcher);

        // This server wakes more watchers at once if it has more cores.
        scene.Cluster.Program = scene.Cluster.Program with
        {
            Variables = new Dictionary<string, string> { ["DOTNET_PROCESSOR_COUNT"] = "2" },
        };
    }

    public override async Task HappenAsync(TrialScene scene)
    {
        var firstRevision = scene.Timeline.Ticks.First().Revision;
        var crowd = Enumerable.Range(0, Watchers).Select(_ => new WatchTrack("crowd", scene.Timeline)).ToList();
        scene.Tracks.AddRange(crowd);
        crowd.ForEach(track => scene.RunInBackground(WatchAsync(scene, track, firstRevision)));
        await Until.TrueAsync("the crowd watches", () => crowd.TrueForAll(static track => track.HasBegun));

        // The logins of the crowd are writes too, and not the subject here.
        scene.Timeline.Start = scene.Timeline.Now;
        for (var number = 0; number < Writers; number++)
            scene.RunInBackground(WriteAsync(scene, number));
        await Task.Delay(TimeSpan.FromSeconds(10));
    }

    private static async Task WatchAsync(TrialScene scene, Track track, long nextRevision)
    {
        using var connection = new UserConnection(scene.Home.ClientUrl, scene.Folder);
        while (true)
        {
            try
            {
                await connection.LogInAsync(Application.User);
                await foreach (var tick in connection.WatchTicksAsync(nextRevision))
                {
                    track.AddSuccess(scene.Timeline.Now, tick.ModRevision, tick.Version);
                    nextRevision = tick.ModRevision + 1;
                }
            }
            catch (Exception error) when (UserConnection.IsFailure(error))
            {
                track.AddError(scene.Timeline.Now, error.Message);
            }

            await Task.Delay(Application.Pause);
        }
    }

    private static async Task WriteAsync(TrialScene scene, int number)
    {
        // Writers that begin together would share each sync, and leave the disk idle in between.
        await Task.Delay(Sync * number / 3);
        while (true)
            await scene.Administrator.PutAsync($"filler/{number}");
    }
}
