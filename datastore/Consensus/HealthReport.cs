// SPDX-License-Identifier: Apache-2.0

namespace Raft.Consensus;

/// <summary>What a member reports about itself with a heartbeat. It affects only who leads and who serves, and never safety.</summary>
public readonly record struct HealthReport(Ailment Ailment);
