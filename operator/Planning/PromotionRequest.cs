// SPDX-License-Identifier: Apache-2.0

using System.Globalization;

namespace Raft.Operator.Planning;

internal enum PromotionAction
{
    Begin,
    BeginWithOldPasswords,

    /// <summary>States that the frozen etcd has stopped.</summary>
    Confirm,
    Cancel,
    Force,
}

/// <summary>The value of the annotation <c>raft.io/promote</c>. It names one state of one cluster, so it never applies twice.</summary>
/// <param name="Number">The attempt or, for a forced promotion, the revision.</param>
internal sealed record PromotionRequest(PromotionAction Action, ClusterId ClusterId, long Number)
{
    public static PromotionRequest? Parse(string text) =>
        text.Trim().Split('/') is [var name, var id, var digits]
        && Enum.GetNames<PromotionAction>().Contains(name, StringComparer.OrdinalIgnoreCase)
        && Planning.ClusterId.Parse(id) is { } cluster
        && long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? new(Enum.Parse<PromotionAction>(name, ignoreCase: true), cluster, number)
            : null;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Action}/{ClusterId}/{Number}");
}
