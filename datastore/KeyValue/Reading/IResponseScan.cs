// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;

namespace Raft.KeyValue.Reading;

/// <summary>Iterates over the key-value pairs of a range's response, in the order of that response.</summary>
internal interface IResponseScan : IPairScan
{
    /// <summary>The position from which another scan returns the current pair first.</summary>
    ListPosition Position { get; }

    /// <summary>The field <c>count</c> of the response. Valid after the last pair.</summary>
    long Count { get; }

    /// <summary>The field <c>more</c> of the response. Valid after the last pair.</summary>
    bool More { get; }
}

/// <summary>Where a list continues. It is valid in every view that can read the list's revision. The default value is the start.</summary>
public readonly record struct ListPosition
{
    /// <summary>The next key, if the list is in key order.</summary>
    internal ByteString? Key { get; init; }

    /// <summary>The number of the range's keys before <see cref="Key"/>, including those that a filter has dropped.</summary>
    internal long Scanned { get; init; }

    /// <summary>The number of the response's pairs before this position.</summary>
    internal long Returned { get; init; }
}
