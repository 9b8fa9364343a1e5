// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using Raft.Processes;
using Raft.Surroundings.Tests.Applications;
using Raft.Surroundings.Tests.Trials;
using Raft.Surroundings.Tests.Verdicts;

namespace Raft.Surroundings.Tests.Conditions;

/// <summary>The applications' member restarts with 100m of CPU. A script waits until its port is open, and then logs in.</summary>
internal sealed class SlowStart : Condition
{
    public override string Name => "slow-start";

    public override bool RestartsMembers => true;

    public override Task FillAsync(TrialScene scene) => scene.Administrator.FillAsync(transactions: 100, valueBytes: 256);

    public override async Task HappenAsync(TrialScene scene)
    {
        scene.Home.Launcher = CpuGroup.Create(TrialProcess.NameGroup(new(scene.Folder)), millicores: 100);
        await scene.InterruptAsync([scene.Home], static process => process.TerminateAsync());
        var track = new CallTrack("script", "login", scene.Timeline);
        scene.Tracks.Add(track);
        scene.RunInBackground(RunScriptAsync(scene, track));
    }

    private static async Task RunScriptAsync(TrialScene scene, Track track)
    {
        await Until.TrueAsync("the port is open", () => IsOpenAsync(scene.Home.ClientPort));
        using var http = new HttpClient(UserConnection.CreateHandler(scene.Folder));
        var login = new { name = Application.User, password = Application.Password };
        while (!track.HasRecovered)
        {
            try
            {
                using var response = await http.PostAsJsonAsync($"{scene.Home.ClientUrl}/v3/auth/authenticate", login);
                response.EnsureSuccessStatusCode();
                track.AddSuccess(scene.Timeline.Now);
            }
            catch (HttpRequestException error)
            {
                track.AddError(scene.Timeline.Now, error.GetBaseException().Message);
                await Task.Delay(Application.Pause);
            }
        }
    }

    private static async Task<bool> IsOpenAsync(int port)
    {
        using var probe = new TcpClient();
        try
        {
            await probe.ConnectAsync(IPAddress.Loopback, port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
