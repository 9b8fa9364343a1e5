// SPDX-License-Identifier: Apache-2.0

using Raft.Processes;

namespace Raft.Robustness.Tests.Testbed;

/// <summary>A small file system for a single member, so that a full disk does not affect other members.</summary>
internal sealed class MemberVolume(string folder)
{
    private const string Size = "512m";

    public string DataDirectory => Path.Combine(folder, "data");

    /// <summary>Whether a store file has been damaged since the last <see cref="Wipe"/>.</summary>
    public bool IsDamaged { get; private set; }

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

    /// <summary>Flips a bit in the largest store file.</summary>
    /// <param name="percent">The position in the file.</param>
    public void Damage(int percent)
    {
        try
        {
            var files = StoreFiles.List(Path.Combine(DataDirectory, "store")).Select(path => new FileInfo(path));
            if (files.MaxBy(file => file.Length) is { } file)
            {
                IsDamaged = true;
                StoreFiles.FlipBit(file.FullName, file.Length * percent / 100);
            }
        }
        catch (IOException)
        {
            // A merge or a snapshot has just replaced the file.
        }
    }

    /// <summary>Deletes the data, as if the disk had been replaced.</summary>
    public void Wipe()
    {
        IsDamaged = false;
        if (Directory.Exists(DataDirectory))
            Directory.Delete(DataDirectory, recursive: true);
    }
}
