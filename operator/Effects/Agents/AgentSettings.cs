// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Planning.Agents;

namespace Raft.Operator.Effects.Agents;

/// <param name="Image">
/// The agent image, or null if backups are disabled. In that case, the operator cannot access Jobs, Deployments or backup resources.
/// </param>
internal sealed record AgentSettings(AgentImage? Image);
