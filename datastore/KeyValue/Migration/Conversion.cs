// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;
using Raft.KeyValue.Writing;

namespace Raft.KeyValue.Migration;

/// <summary>The keys of the ordered store that one step of the conversion has examined.</summary>
/// <param name="End">The exclusive end.</param>
/// <param name="MovedBytes">The size of the moved versions. Their old copies take up disk space until the store merges its files.</param>
public sealed record ConversionStep(ReadOnlyMemory<byte> First, ReadOnlyMemory<byte> End, int Keys, long MovedBytes);

/// <summary>
/// Moves the large values and tombstones of format 4 out of the current versions, a limited number at a time. Each step is committed
/// together with its progress, so a crash only repeats work. The history is not converted, because compaction removes it.
/// </summary>
internal static class Conversion
{
    public static void Begin(Overlay overlay) => overlay.Put(KeyLayout.Conversion, KeyLayout.CurrentKey([]));

    /// <summary>Returns null if no conversion is in progress.</summary>
    public static ConversionStep? Step(Overlay overlay, ByteArena arena, int keysMax)
    {
        if (!overlay.TryGet(KeyLayout.Conversion.Span, out var first))
            return null;

        var moves = new List<(byte[] Key, byte[] Version)>();
        var (end, keys, bytes) = (KeyLayout.EndOf(KeyLayout.Current), 0, 0L);
        using (var cursor = overlay.OpenCursor(end))
        {
            for (var exists = cursor.SeekAtOrAfter(first.Span); exists && cursor.Key[0] == KeyLayout.Current; exists = cursor.MoveNext())
            {
                if (keys == keysMax || bytes >= overlay.Sizes.ConversionStepBytes)
                {
                    end = cursor.Key.ToArray();
                    break;
                }

                keys++;
                if (!VersionPlacement.NeedsMove(cursor.Value))
                    continue;
                moves.Add((cursor.Key.ToArray(), cursor.Value.ToArray()));
                bytes += cursor.Key.Length + cursor.Value.Length;
            }
        }

        foreach (var (key, version) in moves)
            VersionPlacement.Write(overlay, arena, key, version);
        if (end[0] == KeyLayout.Current)
            overlay.Put(KeyLayout.Conversion, end);
        else
            overlay.Delete(KeyLayout.Conversion);
        return new(first, end, keys, bytes);
    }
}
