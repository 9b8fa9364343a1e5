// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Bystander;
using Raft.Benchmarks.Servers;
using Raft.Processes;

namespace Raft.Benchmarks.Disturbances;

/// <summary>The volumes are file systems in memory, which exist only in the mount namespace that <c>run.sh</c> creates.</summary>
internal sealed class FullVolume : LargeDelete
{
    private const int VolumeMiB = 768, FreeMiB = 128, DeletedMiB = 200, ValueBytes = 32 << 10, ValuesPerMiB = (1 << 20) / ValueBytes;

    private readonly List<string> _volumes = [];

    public override string Name => "full-volume";

    public override string Title => "a delete on a nearly full volume";

    public override string Description =>
        $"The same with {DeletedMiB} MiB of large values, on volumes in memory that have {FreeMiB} of {VolumeMiB} MiB free. "
        + $"Then {DeletedMiB * 3 / 4} MiB are written.";

    public override string? Obstacle => Environment.IsPrivilegedProcess ? null : "mounting a volume needs root or user namespaces";

    public override async Task StartAsync(MeasuredCluster cluster)
    {
        foreach (var folder in cluster.Members.Select(static member => member.DataDirectory))
        {
            await RunAsync("mount", "--mkdir", "-t", "tmpfs", "-o", $"size={VolumeMiB}m,mode=700", "tmpfs", folder);
            _volumes.Add(folder);
        }

        await cluster.StartAsync();
    }

    public override async Task PrepareAsync(Scene scene, CancellationToken end)
    {
        await WriteAsync(scene, Scene.DisturbedPrefix, DeletedMiB, end);
        for (var part = 0; _volumes.Min(static folder => new DriveInfo(folder).AvailableFreeSpace) > FreeMiB << 20; part++)
            await WriteAsync(scene, $"{KeptPrefix}{part}/", mebibytes: 1, end);
    }

    public override async Task<long> RunAsync(Scene scene, CancellationToken end)
    {
        await base.RunAsync(scene, end);
        await WriteAsync(scene, $"{User.Busy.Prefix}new/", DeletedMiB * 3 / 4, end);
        return 1;
    }

    protected override async ValueTask CleanUpAsync()
    {
        foreach (var folder in _volumes)
            await RunAsync("umount", "--lazy", folder);
    }

    private static async Task WriteAsync(Scene scene, string prefix, int mebibytes, CancellationToken end)
    {
        for (var part = 0; part < mebibytes; part++)
            await Scene.RetryAsync(() => scene.Busy.PutAsync($"{prefix}{part:000}/", ValuesPerMiB, ValueBytes), end);
    }

    private static async Task RunAsync(string program, params string[] arguments)
    {
        await using var process = ChildProcess.Start(program, arguments);
        if (await process.WaitForExitAsync() != 0)
            throw new InvalidOperationException($"{program} has failed: {process.Output}");
    }
}
