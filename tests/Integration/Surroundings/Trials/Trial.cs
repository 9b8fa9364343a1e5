// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Globalization;
using Raft.Processes;
using Raft.Protocol.Etcd;
using Raft.Surroundings.Tests.Applications;
using Raft.Surroundings.Tests.Verdicts;
using static Raft.Surroundings.Tests.Applications.UserConnection;

namespace Raft.Surroundings.Tests.Trials;

/// <summary>Takes one server through one condition. It runs in the namespaces that <see cref="TrialProcess"/> has created.</summary>
internal sealed class Trial(Condition condition, TrialScene scene)
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(1);

    private Timeline Timeline => scene.Timeline;

    /// <summary>The trial does not wait for an application that cannot use this server at all.</summary>
    private IEnumerable<Track> WorkingTracks =>
        from track in scene.Tracks
        where !scene.Tracks.Exists(other => other is WriteTrack { HasNeverWorked: true } && other.Client == track.Client)
        select track;

    /// <summary>The recipes for locks wait either for the lock's own key, or for older keys below it.</summary>
    private IEnumerable<string> HolderKeys =>
        condition.Applications.SelectMany(static app => (string[])[$"locks/{app.Name}", $"locks/{app.Name}/holder"]);

    public async Task SetUpAsync()
    {
        await Shell.RunAsync("ip link set lo up mtu 1500");
        await Shell.RunAsync($"ip address add {TrialScene.ClientAddress}/32 dev lo");
        await condition.PrepareAsync(scene);
        await scene.StartClusterAsync();
        await condition.FillAsync(scene);
        if (condition.UsesAuthentication)
        {
            await scene.Administrator.AddUserAsync(Application.User);
            await scene.Administrator.EnableAuthenticationAsync();
        }

        await scene.Administrator.ExecuteAsync(HolderKeys.Select(static key => new RequestOp { RequestPut = new() { Key = Bytes(key) } }));
        var beforeTicks = await scene.Administrator.PutAsync("probe");
        scene.RunInBackground(TickAsync());
        foreach (var application in condition.Applications)
            Start(application, beforeTicks + 1);
        if (condition.UsesAuthentication)
            new Intruder(scene, "no-credentials").Start();

        await WaitAsync(StartTimeout, () => Task.FromResult(WorkingTracks.All(static track => track.HasBegun)));

        // No library reports when the wait for a lock has begun.
        await Task.Delay(Application.Pause);
    }

    public async Task<IReadOnlyList<ClientOutcome>> RunAsync()
    {
        Timeline.Start = Timeline.Now;
        scene.Log("trial", $"the condition begins; the applications with one endpoint use member {scene.Home.Name}");
        await condition.HappenAsync(scene);
        Timeline.End = Timeline.Now;
        scene.Log("trial", "the condition has ended");

        await scene.Administrator.ExecuteAsync(
            HolderKeys.Select(static key => new RequestOp { RequestDeleteRange = new() { Key = Bytes(key) } }));
        Timeline.Release = new(Timeline.End, Timeline.Now);
        await WaitAsync(condition.Patience, HaveAllRecoveredAsync);

        foreach (var application in scene.Applications)
        {
            if (application.HasExited)
                scene.Log("trial", $"an application has exited with code {application.ExitCode}:\n{application.RecentOutput}");
            await application.KillAsync();
        }

        var written = new RangeRequest { Key = Bytes("writes/"), RangeEnd = Bytes("writes0") };
        var stored = await scene.Administrator.CallAsync(member => member.Keys.RangeAsync(written, deadline: Deadline));
        Timeline.StoredVersions = stored.Kvs.ToDictionary(static pair => pair.Key.ToStringUtf8(), static pair => pair.Version);

        if (scene.Cluster.Members.Find(static member => !member.IsRunning) is { } exited)
            throw new InvalidOperationException($"member {exited.Name} has exited with code {exited.Process!.ExitCode}");
        if (scene.BackgroundFailure is { } failure)
            throw new InvalidOperationException($"a client of the trial itself has failed: {failure}");

        // The members of a crowd share a name, and the worst of them counts.
        return
        [
            .. scene.Tracks.Select(track => track.Judge(GetTolerance(track))).GroupBy(static outcome => outcome.Subject)
                .Select(static crowd => crowd.MaxBy(static outcome => (outcome.Verdict, outcome.Seconds))!),
        ];
    }

    /// <summary>Returns after a timeout too, because the verdicts show which activities are stuck.</summary>
    private static async Task WaitAsync(TimeSpan timeout, Func<Task<bool>> isDone)
    {
        var waited = Stopwatch.StartNew();
        while (!await isDone() && waited.Elapsed < timeout)
            await Task.Delay(TickInterval);
    }

    private TimeSpan GetTolerance(Track track)
    {
        var application = condition.Applications.FirstOrDefault(application => application.Name == track.Client);
        return condition.RestartsMembers && application is not null
            ? condition.Tolerance + application.ReconnectSpread
            : condition.Tolerance;
    }

    private async Task<bool> HaveAllRecoveredAsync()
    {
        var listed = await scene.Administrator.CallAsync(static member => member.Leases.LeaseLeasesAsync(new(), deadline: Deadline));
        Timeline.LiveLeases = listed.Leases.Select(static lease => lease.ID).ToHashSet();
        return WorkingTracks.All(static track => track.HasRecovered);
    }

    private async Task TickAsync()
    {
        while (true)
        {
            var revision = await scene.Administrator.PutAsync("tick");
            Timeline.Ticks.Enqueue((revision, Timeline.Now));
            await Task.Delay(TickInterval);
        }
    }

    private IEnumerable<string> ListEndpoints(Application application)
    {
        if (scene.Links.Count > 0)
            return scene.Links.Select(static link => link.Url);

        var members = application.KnowsAllMembers ? scene.Cluster.Members : [scene.Home];
        var ports = scene.ProxyPort is { } proxy ? [proxy] : members.ConvertAll(static member => member.ClientPort);
        return ports.Select(port => $"{scene.Home.ClientScheme}://{TrialScene.ClientAddress}:{port}");
    }

    private void Start(Application application, long firstRevision)
    {
        var tracks = application.CreateTracks(Timeline);
        scene.Tracks.AddRange(tracks);

        var endpoints = ListEndpoints(application);
        string[] command = [.. application.Command, application.Name, scene.Folder, $"{firstRevision}", .. endpoints];
        scene.Applications.Add(scene.Run(application.Name, command, Record));

        void Record(string line)
        {
            var words = line.Split(' ');
            var track = tracks.Find(track => track.Activity == words[0]);
            if (words is [_, "ok", .. var numbers])
                track?.AddSuccess(Timeline.Now, [.. numbers.Select(static number => long.Parse(number, CultureInfo.InvariantCulture))]);
            else if (words is [_, "error", .. var text])
                track?.AddError(Timeline.Now, string.Join(' ', text));
        }
    }
}
