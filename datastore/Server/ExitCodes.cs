// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol;
using Raft.Storage;

namespace Raft.Server;

/// <summary>The exit codes after a failure. The operator decides by them whether to replace a member.</summary>
internal static class ExitCodes
{
    public const int CannotStart = 65;
    public const int Failed = 70;
    public const int DataDamaged = 74;
    public const int DataTooNew = 76;

    public static int Of(Exception error, int otherwise) => error switch
    {
        NewerDataException => DataTooNew,
        CannotStartException { IsDataDamaged: var isDamaged } => isDamaged ? DataDamaged : CannotStart,
        _ => DataDamage.IsReportedBy(error) ? DataDamaged : otherwise,
    };
}
