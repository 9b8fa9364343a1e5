// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Planning.Agents;

namespace Raft.Operator.Effects.Agents;

/// <param name="Image">Null if backups are disabled. The operator then has no access to Jobs, Deployments and backup resources.</param>
internal sealed record AgentSettings(AgentImage? Image);
