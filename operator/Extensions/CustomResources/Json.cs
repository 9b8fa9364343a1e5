// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;
using System.Text.Json.Nodes;

namespace Raft.Operator.Extensions.CustomResources;

/// <summary>Converts attribute arguments to JSON.</summary>
internal static class Json
{
    public static JsonArray Strings(IEnumerable<string> values) => new([.. values.Select(value => (JsonNode?)JsonValue.Create(value))]);

    /// <summary>Converts one argument. A <see cref="double"/> without a fractional part becomes an integer.</summary>
    /// <param name="isJson">Whether to parse a string argument as JSON.</param>
    public static JsonNode? Value(object value, bool isJson = false) => value switch
    {
        string text when isJson => JsonNode.Parse(text),
        double number when double.IsInteger(number) && Math.Abs(number) < 1e15 => JsonValue.Create((long)number),
        Enum name => JsonValue.Create(name.ToString()),
        _ => JsonSerializer.SerializeToNode(value),
    };
}
