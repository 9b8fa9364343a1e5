// SPDX-License-Identifier: Apache-2.0

namespace KubeOps.Abstractions.Builder;

/// <summary>
/// How KubeOps handles an event for an entity that is being reconciled. The substitute needs no strategy: its queue holds each entity once,
/// and never hands a busy entity to another worker.
/// </summary>
public enum ParallelReconciliationConflictStrategy
{
    Discard,
    RequeueAfterDelay,
    WaitForCompletion,
}
