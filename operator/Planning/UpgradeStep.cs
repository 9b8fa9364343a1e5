// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning;

/// <summary>The steps that an upgrade adds to a rolling update.</summary>
internal abstract record UpgradeStep(string Reason) : Step(Reason)
{
    public sealed record CreateUpgradeBackup(string Reason, RaftBackup Backup) : UpgradeStep(Reason);

    /// <summary>Compares the hashes of the members, and records the <see cref="CanaryVerdict"/> on the canary's PVC.</summary>
    /// <param name="StoreBytes">The size of the largest store.</param>
    public sealed record VerifyCanary(string Reason, PodView Canary, VolumeView Volume, ImmutableArray<PodView> Others, long StoreBytes)
        : UpgradeStep(Reason)
    {
        /// <summary>A fifth of the speed in the benchmarks, because a member also serves its clients.</summary>
        private const long HashedBytesPerSecond = 10_000_000;

        /// <summary>A hash reads the whole store.</summary>
        public TimeSpan HashTimeout => TimeSpan.FromMinutes(9) + TimeSpan.FromSeconds(StoreBytes / HashedBytesPerSecond);

        public override TimeSpan TimeLimit => HashTimeout + TimeSpan.FromMinutes(1);
    }

    public sealed record RaiseClusterVersion(string Reason, PodView Leader, int Version) : UpgradeStep(Reason)
    {
        /// <summary>True, because the step rules out a rollback.</summary>
        public override bool IsDestructive => true;
    }
}

/// <summary>How the hash of the first upgraded member compares with those of the other members.</summary>
internal enum CanaryVerdict
{
    Agrees,

    /// <summary>The hashes differ, but do not prove that the canary is wrong.</summary>
    Differs,

    /// <summary>At least two other members agree with each other, and none with the canary.</summary>
    Outvoted,
}
