// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;

namespace Raft.Operator.Planning.Agents;

/// <summary>Lists the names of all stores that a resource uses, starting with its primary store.</summary>
internal static class StoreReferences
{
    /// <remarks>The recorded store takes precedence, because Kubernetes before 1.25 cannot keep the spec immutable.</remarks>
    public static IEnumerable<string> Of(RaftBackup backup) =>
        Names(backup.Spec.CopyTo).Prepend(backup.Status.Store ?? backup.Spec.StoreRef.Name).Union(backup.Status.CopiedTo ?? []);

    public static IEnumerable<string> Of(RaftBackupSchedule schedule) =>
        Names(schedule.Spec.CopyTo).Prepend(schedule.Spec.StoreRef.Name).Distinct();

    private static IEnumerable<string> Names(IEnumerable<LocalReference>? stores) => (stores ?? []).Select(store => store.Name);
}
