// SPDX-License-Identifier: Apache-2.0

namespace Raft.Robustness.Tests.Testbed;

/// <summary>A small file system for a single member, so that a full disk does not affect other members.</summary>
internal sealed class MemberVolume(string folder)
{
    private const string Size = "512m";

    public string DataDirectory => Path.Combine(folder, "data");

    private string FillerFile => Path.Combine(folder, "filler");

    public async Task MountAsync()
    {
        Directory.CreateDirectory(folder);
        await Shell.RunAsync($"mount -t tmpfs -o size={Size} raft-robustness {folder}");
    }

    public async Task FillAsync()
    {
        var free = new DriveInfo(folder).AvailableFreeSpace;
        if (free > 0)
            await Shell.TryAsync($"fallocate -l {free} {FillerFile}");
    }

    public void Free() => File.Delete(FillerFile);

    /// <summary>Deletes the data, as if the disk had been replaced.</summary>
    public void Wipe()
    {
        if (Directory.Exists(DataDirectory))
            Directory.Delete(DataDirectory, recursive: true);
    }
}
