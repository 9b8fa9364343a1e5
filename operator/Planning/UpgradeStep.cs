// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning;

/// <summary>The steps that an upgrade adds to a rolling update.</summary>
internal abstract record UpgradeStep(string Reason) : Step(Reason)
{
    public sealed record CreateUpgradeBackup(string Reason, RaftBackup Backup) : UpgradeStep(Reason);

    /// <summary>Starts a <see cref="CanaryComparison"/> in the background.</summary>
    /// <param name="StoreBytes">The size of the largest store.</param>
    public sealed record VerifyCanary(string Reason, PodView Canary, ImmutableArray<PodView> Others, long StoreBytes) : UpgradeStep(Reason)
    {
        /// <summary>A fifth of the speed in the benchmarks, because a member also serves its clients.</summary>
        private const long HashedBytesPerSecond = 10_000_000;

        /// <summary>A hash reads the whole store.</summary>
        public TimeSpan HashTimeout => TimeSpan.FromMinutes(9) + TimeSpan.FromSeconds(StoreBytes / HashedBytesPerSecond);
    }

    /// <summary>Records the verdict on the canary's PVC, where it outlives the operator.</summary>
    public sealed record RecordVerdict(string Reason, PodView Canary, VolumeView Volume, CanaryVerdict Verdict) : UpgradeStep(Reason);

    public sealed record RaiseClusterVersion(string Reason, PodView Leader, int Version) : UpgradeStep(Reason)
    {
        /// <summary>True, because the step rules out a rollback.</summary>
        public override bool IsDestructive => true;
    }
}
