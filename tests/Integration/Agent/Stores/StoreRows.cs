// SPDX-License-Identifier: Apache-2.0

using Raft.ObjectStores;

namespace Raft.Agent.Tests.Stores;

/// <summary>Creates theory rows with the trait that names what their store needs.</summary>
internal static class StoreRows
{
    public static IEnumerable<ITheoryDataRow> Of(StoreKind[] kinds) => kinds.Select(static kind => WithNeeds(kind, new(kind)));

    public static IEnumerable<ITheoryDataRow> Of(StoreKind[] kinds, StoreFault[] faults) =>
        kinds.SelectMany(kind => faults.Select(fault => WithNeeds(kind, new(kind, fault))));

    private static TheoryDataRow WithNeeds(StoreKind kind, TheoryDataRow row)
    {
        if (kind is not (StoreKind.FakeGcs or StoreKind.Volume))
            row.Traits["Needs"] = [kind is StoreKind.Minio or StoreKind.Swift ? "programs" : "extras"];
        return row;
    }
}
