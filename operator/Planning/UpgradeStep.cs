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
    public sealed record VerifyCanary(string Reason, PodView Canary, VolumeView Volume, ImmutableArray<PodView> Others)
        : UpgradeStep(Reason)
    {
        /// <summary>Hashing a large store takes minutes.</summary>
        public override TimeSpan TimeLimit => TimeSpan.FromMinutes(10);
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
