// SPDX-License-Identifier: Apache-2.0

using System.ComponentModel;
using System.Runtime.InteropServices;
using System.Text;
using Raft.Processes;

namespace Raft.Robustness.Tests.Testbed;

/// <summary>An ext4 file system in an image file, on a loop device. It can lose its unsynced data, as in a power failure.</summary>
internal sealed class LoopFileSystem(string image, string folder)
{
    // EXT4_IOC_SHUTDOWN, EXT4_GOING_FLAGS_NOLOGFLUSH and O_CLOEXEC
    private const nuint ShutdownRequest = 0x8004587D;
    private const uint WithoutFlush = 2;
    private const int CloseOnExec = 0x80000;

    /// <exception cref="InvalidOperationException">This machine has no loop devices or no ext4.</exception>
    public async Task CreateAsync(string size)
    {
        await Shell.RunAsync($"truncate --size={size} {image}");
        await Shell.RunAsync($"mkfs.ext4 -q -b 4096 -m 0 {image}");
        await MountAsync();
    }

    /// <summary>Discards all unsynced data, and mounts the file system again. No process may be using it.</summary>
    /// <exception cref="InvalidOperationException">The folder is not on this image.</exception>
    public async Task CutPowerAsync()
    {
        ShutDown();
        await Shell.RunAsync($"umount --lazy {folder}");

        // The other members have copies of the mount in their namespaces. Deleting the mount point detaches these too.
        Directory.Delete(folder);
        await Until.TrueAsync("the loop device is released", async () => await Shell.RunAsync($"losetup --associated {image}") == "");
        await MountAsync();
    }

    /// <summary>Returns the image behind the loop device that holds an open file, or null if it is on any other device.</summary>
    private static string? FindImage(int file)
    {
        var mount = File.ReadLines($"/proc/self/fdinfo/{file}").Select(line => line.Split('\t')).Single(words => words[0] == "mnt_id:")[1];
        var device = File.ReadLines("/proc/self/mountinfo").Select(line => line.Split(' ')).FirstOrDefault(words => words[0] == mount)?[2];
        var path = $"/sys/dev/block/{device}/loop/backing_file";
        return File.Exists(path) ? File.ReadAllText(path).TrimEnd('\n') : null;
    }

    private async Task MountAsync()
    {
        Directory.CreateDirectory(folder);
        await Shell.RunAsync($"mount -t ext4 -o loop {image} {folder}");
    }

    private void ShutDown()
    {
        var file = Open(Encoding.UTF8.GetBytes(folder + '\0'), CloseOnExec);
        if (file < 0)
            throw new Win32Exception();
        try
        {
            // The call would stop any file system, also the machine's own. So check the very descriptor that it gets.
            if (FindImage(file) != image)
                throw new InvalidOperationException($"{folder} is not on the loop device of {image}, so it is not shut down");
            var flags = WithoutFlush;
            if (Control(file, ShutdownRequest, ref flags) != 0)
                throw new Win32Exception();
        }
        finally
        {
            _ = Close(file);
        }
    }

    [DllImport("libc", EntryPoint = "open", SetLastError = true)]
    private static extern int Open(byte[] path, int flags);

    [DllImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static extern int Control(int file, nuint request, ref uint flags);

    [DllImport("libc", EntryPoint = "close")]
    private static extern int Close(int file);
}
