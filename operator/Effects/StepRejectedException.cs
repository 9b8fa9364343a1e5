// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Effects;

/// <summary>
/// Thrown when a step cannot be executed because the state has changed since it was planned. The next reconciliation plans the step again
/// from the current state.
/// </summary>
internal sealed class StepRejectedException(string message) : Exception(message);
