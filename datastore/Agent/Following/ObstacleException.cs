// SPDX-License-Identifier: Apache-2.0

namespace Raft.Agent.Following;

/// <summary>The standby cannot proceed at the moment, but a promotion need not be abandoned.</summary>
internal sealed class ObstacleException(string message) : Exception(message);
