// SPDX-License-Identifier: Apache-2.0

namespace Raft.Agent.Following;

/// <summary>A promotion cannot complete at the moment, but need not be abandoned.</summary>
internal sealed class ObstacleException(string message) : Exception(message);
