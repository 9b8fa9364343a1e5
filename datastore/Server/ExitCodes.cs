// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server;

/// <summary>
/// The exit codes after a failure. The operator replaces a member that keeps exiting with <see cref="DataDamaged"/> or, if all others are
/// healthy, with <see cref="Failed"/>. A cause outside the data must therefore get neither.
/// </summary>
internal static class ExitCodes
{
    public const int CannotStart = 65;
    public const int Failed = 70;
    public const int DataDamaged = 74;
    public const int DataTooNew = 76;
}
