// SPDX-License-Identifier: Apache-2.0

namespace Raft.KeyValue.Reading;

/// <summary>Iterates over the key-value pairs of a range, as of one revision.</summary>
internal interface IPairScan : IDisposable
{
    /// <summary>The encoded key-value pair. Valid until the cursor moves.</summary>
    ReadOnlySpan<byte> Pair { get; }

    /// <summary>Moves to the next key-value pair. Returns false if there is none.</summary>
    bool MoveNext();
}
