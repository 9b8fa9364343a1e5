// SPDX-License-Identifier: Apache-2.0

namespace Raft.Processes;

/// <summary>Damages the files of a store, as a failing disk does.</summary>
public static class StoreFiles
{
    public static string[] List(string folder) => Directory.GetFiles(folder, "*.sst", SearchOption.AllDirectories);

    /// <summary>Flips a bit wherever a file first contains the text.</summary>
    public static void Damage(string folder, ReadOnlySpan<byte> text)
    {
        var isFound = false;
        foreach (var path in List(folder))
        {
            if (File.ReadAllBytes(path).AsSpan().IndexOf(text) is >= 0 and var offset)
            {
                FlipBit(path, offset);
                isFound = true;
            }
        }

        if (!isFound)
            throw new InvalidOperationException($"no store file in {folder} contains the text");
    }

    public static void FlipBit(string path, long offset)
    {
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        Span<byte> value = stackalloc byte[1];
        RandomAccess.Read(file, value, offset);
        value[0] ^= 0x40;
        RandomAccess.Write(file, value, offset);
    }
}
