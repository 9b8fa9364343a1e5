// SPDX-License-Identifier: Apache-2.0

using System.Globalization;

namespace Raft.Operator.Planning;

/// <summary>The ID of a Raft cluster. It is never 0.</summary>
internal readonly record struct ClusterId(ulong Value)
{
    /// <summary>Formats the ID as a hexadecimal string.</summary>
    public override string ToString() => Value.ToString("x", CultureInfo.InvariantCulture);

    /// <summary>Parses a hexadecimal ID. Returns null if the text is invalid.</summary>
    public static ClusterId? Parse(string? text) => MemberId.Parse(text) is { } id ? new ClusterId(id.Value) : null;
}
