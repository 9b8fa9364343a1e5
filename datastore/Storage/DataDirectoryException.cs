// SPDX-License-Identifier: Apache-2.0

namespace Raft.Storage;

/// <summary>The reason why a data directory cannot be used.</summary>
public enum DataDirectoryProblem
{
    /// <summary>The directory cannot be created, read or written.</summary>
    Inaccessible,

    /// <summary>Another process is using the directory.</summary>
    InUse,

    /// <summary>The directory is not empty, but contains no member identity.</summary>
    UnknownContent,

    /// <summary>Files are damaged or missing.</summary>
    Corrupt,
}

/// <summary>Thrown when the data directory cannot be used. No files were modified.</summary>
/// <param name="message">Describes the problem.</param>
/// <param name="cause">The underlying error.</param>
public sealed class DataDirectoryException(DataDirectoryProblem problem, string message, Exception? cause = null)
    : IOException(message, cause)
{
    public DataDirectoryProblem Problem => problem;
}
