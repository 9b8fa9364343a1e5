// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;
using k8s.Models;

namespace Raft.Operator.Effects;

/// <summary>Creates patches for server-side apply.</summary>
internal static partial class ApplyPatch
{
    /// <summary>The API server reads the JSON as YAML, which rejects the two escapes that JSON has for an emoji.</summary>
    public static V1Patch Of(string json) => new(
        Escape().Replace(json, escape => escape.Length == 2 ? escape.Value : Regex.Unescape(escape.Value)), V1Patch.PatchType.ApplyPatch);

    [GeneratedRegex(@"\\\\|\\uD[89AB]..\\uD[C-F]..")]
    private static partial Regex Escape();
}
