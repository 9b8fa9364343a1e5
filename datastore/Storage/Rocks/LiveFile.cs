// SPDX-License-Identifier: Apache-2.0

namespace Raft.Storage.Rocks;

/// <summary>A file that belongs to a consistent copy of a database.</summary>
/// <param name="Bytes">The length that belongs to the copy. The manifest may have grown since.</param>
/// <param name="Content">What to write instead of the file's present content, or null.</param>
internal sealed record LiveFile(string Name, long Bytes, byte[]? Content)
{
    /// <summary>Whether the file never changes, so that copies can share it.</summary>
    public bool IsTable => Name.EndsWith(".sst", StringComparison.Ordinal);
}
