// SPDX-License-Identifier: Apache-2.0

namespace Raft.Protocol;

/// <summary>Thrown for intact data that only a newer version of this software can read.</summary>
/// <param name="finding">A sentence that names the data and its version.</param>
public sealed class NewerDataException(string finding)
    : Exception($"{finding} A newer version of this software wrote the data. Keep the data, and use that version or a later one.")
{
    /// <param name="subject">The start of a sentence that continues with the version number.</param>
    public static void ThrowIfAbove(long supported, long found, string subject)
    {
        if (found > supported)
            throw new NewerDataException($"{subject} {found}, but this version supports at most {supported}.");
    }
}
