// SPDX-License-Identifier: Apache-2.0

using Raft.Storage.Log;
using Raft.Storage.Ordered;
using Raft.Storage.Rocks;

namespace Raft.Storage;

/// <summary>Distinguishes damaged data from other errors, such as a locked directory, a full disk or missing permissions.</summary>
public static class DataDamage
{
    /// <summary>
    /// Whether an error, or one of its causes, reports damaged or missing data. A restart cannot repair this kind of error; the member must
    /// be replaced.
    /// </summary>
    public static bool IsReportedBy(Exception error) => error switch
    {
        DataDirectoryException { Problem: DataDirectoryProblem.Corrupt } => true,
        CorruptLogException => true,
        StoreException { IsIncomplete: true } => true,
        RocksException { IsCorruption: true } => true,
        _ => error.InnerException is { } cause && IsReportedBy(cause),
    };
}
