// SPDX-License-Identifier: Apache-2.0

namespace Raft.Storage.Ordered;

/// <summary>Thrown when the store is damaged or cannot be read or written.</summary>
/// <param name="message">Describes the problem.</param>
/// <param name="cause">The error that RocksDB returned.</param>
public sealed class StoreException(string message, Exception? cause = null) : IOException(message, cause)
{
    /// <summary>Whether an existing store lacks a file that RocksDB needs to open it.</summary>
    public bool IsIncomplete { get; init; }
}
