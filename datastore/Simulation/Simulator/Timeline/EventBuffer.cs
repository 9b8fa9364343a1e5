// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Text;

namespace Raft.Simulation.Timeline;

/// <summary>Accumulates timeline events as JSON array text. Events contain only a letter and numbers, so no escaping is needed.</summary>
internal sealed class EventBuffer
{
    private readonly StringBuilder _text = new();

    public void Add(string letter, params ReadOnlySpan<long> numbers)
    {
        _text.Append(_text.Length == 0 ? "" : ",\n").Append("[\"").Append(letter).Append('"');
        foreach (var number in numbers)
            _text.Append(CultureInfo.InvariantCulture, $",{number}");
        _text.Append(']');
    }

    public override string ToString() => $"[{_text}]";
}
