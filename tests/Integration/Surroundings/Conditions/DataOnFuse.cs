// SPDX-License-Identifier: Apache-2.0

using Raft.Surroundings.Tests.Applications;
using Raft.Surroundings.Tests.Trials;

namespace Raft.Surroundings.Tests.Conditions;

/// <summary>
/// The data is on FUSE, which renames an open file instead of deleting it, as NFS does. The store is rewritten. The applications' member
/// is then killed, and misses 400 writes, after which this server needs a snapshot.
/// </summary>
internal sealed class DataOnFuse : Condition
{
    public override string Name => "fuse";

    public override bool IsIndependentOfTiming => true;

    public override bool RestartsMembers => true;

    public override async Task PrepareAsync(TrialScene scene)
    {
        foreach (var member in scene.Cluster.Members)
        {
            var backing = Directory.CreateDirectory($"{member.DataDirectory}-backing").FullName;
            var mounted = Directory.CreateDirectory(member.DataDirectory).FullName;
            var fuse = scene.Run("bindfs", ["bindfs", "-f", backing, mounted]);
            await Until.TrueAsync("bindfs has started", () => fuse.HasExited || IsMounted(mounted));
            if (fuse.HasExited)
                throw new InvalidOperationException($"cannot mount a FUSE file system: {fuse.Output}");
        }

        var program = scene.Cluster.Program.With("--snapshot-count=100");
        scene.Cluster.Program = program.Name == Servers.Etcd ? program : program.With("--log-retention=0");
    }

    public override async Task FillAsync(TrialScene scene)
    {
        await scene.Administrator.FillAsync(transactions: 20, valueBytes: 10_000);
        var revision = await scene.Administrator.PutAsync("probe");
        await scene.Administrator.CallAsync(member => member.Keys.CompactAsync(new() { Revision = revision, Physical = true }));
    }

    public override Task HappenAsync(TrialScene scene) => scene.InterruptAsync([scene.Home], async process =>
    {
        using var home = new UserConnection(scene.Home.ClientUrl, scene.Folder);
        await home.LogInAsync(Administrator.Root);
        await home.Maintenance.DefragmentAsync(new());
        await process.KillAsync();
        for (var number = 0; number < 400; number++)
            await scene.Administrator.PutAsync($"filler/{number}");
    });

    private static bool IsMounted(string folder) => File.ReadLines("/proc/self/mounts").Any(line => line.Split(' ')[1] == folder);
}
