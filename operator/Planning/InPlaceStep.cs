// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;

namespace Raft.Operator.Planning;

/// <summary>A step that prepares or ends a restore in place. The executor rejects it if the <see cref="PlanBasis"/> has changed.</summary>
internal abstract record InPlaceStep(string Reason) : Step(Reason)
{
    public sealed record RecordInPlace(string Reason, InPlaceStatus Next) : InPlaceStep(Reason)
    {
        /// <summary>A store to probe afterwards, so that its status lists the saved state.</summary>
        public string? ChangedStore { get; init; }

        public override string EventReason => $"Restore{Next.State}";

        public override bool IsWarning => Next.State == InPlaceStates.Canceling || Next is { SaveProblem: not null };
    }

    public sealed record StartPreparation(string Reason, V1Job Job) : InPlaceStep(Reason);

    /// <param name="Next">A Job that takes its place at once, or null.</param>
    public sealed record EndPreparation(string Reason, string Uid, V1Job? Next = null) : InPlaceStep(Reason);

    public sealed record PauseWrites(string Reason, ClusterId ClusterId, uint Pause) : InPlaceStep(Reason)
    {
        public override bool IsDestructive => true;
    }

    /// <summary>Ends only the pause with this number, so a delayed request cannot end a later one.</summary>
    public sealed record ResumeWrites(string Reason, ClusterId ClusterId, uint Pause) : InPlaceStep(Reason);

    /// <summary>Removes the annotations of the request and of its approval.</summary>
    public sealed record EndRestoreRequest(string Reason, bool WasRejected = false) : InPlaceStep(Reason)
    {
        public override string EventReason => WasRejected ? "RestoreRejected" : nameof(EndRestoreRequest);

        public override bool IsWarning => WasRejected;
    }
}
