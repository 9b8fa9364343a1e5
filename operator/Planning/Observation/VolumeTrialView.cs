// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Planning.Observation;

/// <summary>The evidence that a storage class provides volumes. It is read only during a move or a restore in place.</summary>
/// <param name="PodUid">The UID of the pod that tries a volume, or null if there is none.</param>
/// <param name="Approval">The approval for which the evidence was collected. It names the class and the size.</param>
/// <param name="HasPassed">Whether the pod has started, or a suitable persistent volume is available.</param>
/// <param name="Problem">Why the pod has not started within the usual time, or null.</param>
internal sealed record VolumeTrialView(string? PodUid = null, string? Approval = null, bool HasPassed = false, string? Problem = null);
