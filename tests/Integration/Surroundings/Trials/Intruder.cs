// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Processes;
using Raft.Surroundings.Tests.Applications;
using Raft.Surroundings.Tests.Verdicts;

namespace Raft.Surroundings.Tests.Trials;

/// <summary>A client that has no permission, and keeps trying to read and to watch a key on each member.</summary>
/// <param name="user">The user who logs in, or null for a client without credentials.</param>
/// <param name="revokedCertificate">Replaces the valid one. Members then close the connection instead of sending an error.</param>
internal sealed class Intruder(TrialScene scene, string name, string? user = null, string? revokedCertificate = null)
{
    /// <summary>Short, so that a starting member gets these calls among its first.</summary>
    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(100);

    private readonly IntruderTrack _track = new(name, scene.Timeline);

    public void Start()
    {
        scene.Tracks.Add(_track);
        foreach (var member in scene.Cluster.Members)
        {
            scene.RunInBackground(RepeatAsync(member, ReadAsync));
            scene.RunInBackground(RepeatAsync(member, WatchAsync));
        }
    }

    private async Task RepeatAsync(LocalMember member, Func<UserConnection, Task> attempt)
    {
        using var connection = new UserConnection(member.ClientUrl, scene.Folder, Backoff, revokedCertificate ?? "client");
        while (true)
        {
            var pause = Application.Pause;
            try
            {
                if (user is not null)
                    await connection.LogInAsync(user);
                await attempt(connection);
            }
            catch (Exception error) when (UserConnection.IsFailure(error))
            {
                var code = (error as RpcException)?.StatusCode;
                if (code is StatusCode.InvalidArgument or StatusCode.PermissionDenied || revokedCertificate is not null)
                    _track.WasRefused = true;
                else if (code == StatusCode.Unavailable)
                    pause = Backoff;
            }

            await Task.Delay(pause);
        }
    }

    private async Task ReadAsync(UserConnection connection)
    {
        var response = await connection.Keys.RangeAsync(new() { Key = UserConnection.Bytes("tick"), Serializable = true });
        foreach (var tick in response.Kvs)
            _track.AddSuccess(scene.Timeline.Now, tick.ModRevision);
    }

    private async Task WatchAsync(UserConnection connection)
    {
        await foreach (var tick in connection.WatchTicksAsync(revision: 0))
            _track.AddSuccess(scene.Timeline.Now, tick.ModRevision);
    }
}
