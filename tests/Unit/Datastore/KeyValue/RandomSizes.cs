// SPDX-License-Identifier: Apache-2.0

using CsCheck;
using Raft.KeyValue.Ports;

namespace Raft.KeyValue.Tests;

/// <summary>Shrinks some of the sizes at which the store changes its method, so that the few keys of a model test cross them.</summary>
internal static class RandomSizes
{
    public static readonly Gen<StoreSizes> Any = Gen.Int.Select(seed => Draw(new Random(seed)));

    public static StoreSizes Draw(Random random)
    {
        int Shrink(int usual, int least, int most) => random.Next(3) == 0 ? usual : random.Next(least, most + 1);
        var usual = StoreSizes.Default;
        return new()
        {
            SingleDeletesMax = Shrink(usual.SingleDeletesMax, 0, 2),
            LookupsPerSeek = Shrink(usual.LookupsPerSeek, 0, 2),
            GarbageBytes = Shrink(usual.GarbageBytes, 1, 500),
            SweepRunLength = Shrink(usual.SweepRunLength, 1, 5),
            CompactionStepBytes = Shrink(usual.CompactionStepBytes, 1, 100),
            ConversionStepBytes = Shrink(usual.ConversionStepBytes, 1, 1_000),
            ScannedKeysMax = Shrink(usual.ScannedKeysMax, 0, 2),
            RunKeys = Shrink(usual.RunKeys, 1, 3),
            RefinementKeys = Shrink(usual.RefinementKeys, 1, 5),
            DeferredValuesMax = Shrink(usual.DeferredValuesMax, 1, 3),
            RecentHistoryBytes = Shrink(usual.RecentHistoryBytes, 0, 2_000),
            ChangesPerLookup = Shrink(usual.ChangesPerLookup, 0, 2),
            FoundBytesMax = Shrink(usual.FoundBytesMax, 1, 100),
            WindowRevisions = Shrink(usual.WindowRevisions, 1, 4),
            ChangePageCost = Shrink(usual.ChangePageCost, 10, 50),
            ChangePageBytes = Shrink(usual.ChangePageBytes, 1, 100),
        };
    }
}
