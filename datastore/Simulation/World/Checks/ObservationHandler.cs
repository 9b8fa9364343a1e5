// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Runtime.CompilerServices;

namespace Raft.World.Checks;

/// <summary>Defers formatting a failure message until a check fails, because checks run after every event.</summary>
[InterpolatedStringHandler]
internal ref struct ObservationHandler
{
    private DefaultInterpolatedStringHandler _text;

    public ObservationHandler(int literalLength, int formattedCount, bool condition, out bool isNeeded)
    {
        isNeeded = !condition;
        _text = isNeeded ? new(literalLength, formattedCount, CultureInfo.InvariantCulture) : default;
    }

    public void AppendLiteral(string value) => _text.AppendLiteral(value);

    public void AppendFormatted<T>(T value, string? format = null) => _text.AppendFormatted(value, format);

    public string ToStringAndClear() => _text.ToStringAndClear();
}
