// SPDX-License-Identifier: Apache-2.0

namespace Raft.AgentApi;

/// <summary>Selects the backups to keep. A backup is kept if any rule selects it. Days, ISO weeks and months are based on UTC.</summary>
/// <remarks>A policy without any rule keeps everything.</remarks>
/// <param name="Last">Number of most recent backups to keep.</param>
/// <param name="Daily">Number of days for which the newest backup is kept. Only days that have a backup count.</param>
/// <param name="RecoveryWindowDays">Period within which each point in time must remain recoverable.</param>
public sealed record RetentionSettings(int Last = 0, int Daily = 0, int Weekly = 0, int Monthly = 0, int RecoveryWindowDays = 0);
