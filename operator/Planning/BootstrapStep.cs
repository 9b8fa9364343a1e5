// SPDX-License-Identifier: Apache-2.0

using k8s.Models;

namespace Raft.Operator.Planning;

/// <summary>A step of a restore or a migration. The executor rejects it if the <see cref="PlanBasis"/> has changed.</summary>
internal abstract record BootstrapStep(string Reason) : Step(Reason)
{
    /// <summary>Records the IDs of the first member on its PVC, then creates the Job that initializes this member.</summary>
    public sealed record StartRestore(string Reason, V1Job Job, string Claim, string ClaimUid, ClusterId ClusterId, MemberId MemberId)
        : BootstrapStep(Reason)
    {
        /// <summary>True, because stale caches could hide the volumes of an existing cluster.</summary>
        public override bool IsDestructive => true;
    }

    /// <summary>Creates the Job that looks for a successor of a promoted cluster. It has the name of the restore Job.</summary>
    public sealed record CheckSource(string Reason, V1Job Job) : BootstrapStep(Reason);

    public sealed record DeleteRestoreJob(string Reason, string Uid) : BootstrapStep(Reason)
    {
        /// <summary>True, because the Job may have initialized the member after the member was observed.</summary>
        public override bool IsDestructive => true;
    }

    /// <summary>Deletes a Job whose pod a ResourceQuota has rejected, and creates another.</summary>
    public sealed record ReplaceRestoreJob(string Uid, V1Job Job) : BootstrapStep("a ResourceQuota requires limits for the agent's pod")
    {
        /// <inheritdoc cref="StartRestore.IsDestructive"/>
        public override bool IsDestructive => true;
    }

    /// <summary>Deletes the Job after the member has been initialized.</summary>
    public sealed record CompleteRestore(string Reason, string Uid, bool SkippedDamage) : BootstrapStep(Reason)
    {
        public override bool IsWarning => SkippedDamage;
    }

    public sealed record ApplyMirror(string Reason, V1Deployment Deployment) : BootstrapStep(Reason);

    /// <summary>Records that the mirror must never start again, because it could overwrite data that clients have written.</summary>
    public sealed record EndMigration(string Reason, bool NeedsAttention) : BootstrapStep(Reason)
    {
        public override bool IsWarning => NeedsAttention;
    }

    public sealed record DeleteMirror(string Reason, string Uid) : BootstrapStep(Reason);
}
