// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Planning.Rules;

/// <summary>Delays until the next reconciliation. A Kubernetes object change or a leader change triggers a reconciliation sooner.</summary>
internal static class RequeueIntervals
{
    /// <summary>
    /// The delay for operations that take seconds, such as catching up, electing a leader, or starting or deleting a pod.
    /// </summary>
    public static readonly TimeSpan Short = TimeSpan.FromSeconds(2);

    /// <summary>The delay while waiting for an external change, such as a user or another controller creating a Secret.</summary>
    public static readonly TimeSpan Medium = TimeSpan.FromSeconds(10);

    /// <summary>The delay for problems that require manual intervention.</summary>
    public static readonly TimeSpan Long = TimeSpan.FromMinutes(1);

    /// <summary>The delay for a cluster that matches its spec. Changes to its objects or members trigger a reconciliation sooner.</summary>
    public static readonly TimeSpan Settled = TimeSpan.FromMinutes(5);
}
