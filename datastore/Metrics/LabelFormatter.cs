// SPDX-License-Identifier: Apache-2.0

using System.Text;

namespace Raft.Metrics;

/// <summary>Formats Prometheus labels, for example <c>grpc_method="Put",grpc_type="unary"</c>.</summary>
internal static class LabelFormatter
{
    public static string Format(ReadOnlySpan<string> names, ReadOnlySpan<string> values)
    {
        if (names.Length != values.Length)
        {
            throw new ArgumentException($"expected {names.Length} label values, got {values.Length}", nameof(values));
        }

        var text = new StringBuilder();
        for (var i = 0; i < names.Length; i++)
        {
            text.Append(i == 0 ? "" : ",").Append(names[i]).Append("=\"").Append(Escape(values[i])).Append('"');
        }

        return text.ToString();
    }

    private static string Escape(string value) => value
        .Replace(@"\", @"\\", StringComparison.Ordinal)
        .Replace("\"", "\\\"", StringComparison.Ordinal)
        .Replace("\n", @"\n", StringComparison.Ordinal);
}
