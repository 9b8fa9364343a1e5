// SPDX-License-Identifier: Apache-2.0

using Raft.Client.Settings;
using Raft.Operator.Api;

namespace Raft.Operator.Planning.Quotas;

/// <summary>A quota as a cluster has it.</summary>
/// <param name="IsManaged">Whether the operator has set it. Others are only replaced by a RaftQuota with the same prefix.</param>
internal sealed record ObservedQuota(QuotaLimits Limits, bool IsManaged, long Bytes, long Keys);

/// <summary>The limits of a prefix. Setting a quota without any removes it.</summary>
internal sealed record QuotaLimits(string Prefix, long? Bytes = null, long? Keys = null, long? WriteRate = null)
{
    public const string BytesName = "bytes", KeysName = "keys", WriteRateName = "writeRate";

    private const int PrefixBytesMax = 1_024;

    /// <summary>Returns what is wrong with a spec, or null.</summary>
    public static string? FindMistake(RaftQuotaSpec spec) =>
        System.Text.Encoding.UTF8.GetByteCount(spec.Prefix) > PrefixBytesMax ? $"spec.prefix must not exceed {PrefixBytesMax} bytes"
        : spec.Hard is not { Count: > 0 } hard || hard.Keys.Except([BytesName, KeysName, WriteRateName]).Any()
            ? $"spec.hard must contain one or more of {BytesName}, {KeysName} and {WriteRateName}, and nothing else"
        : hard.Keys.FirstOrDefault(name => Parse(hard[name]) is not { } number || (name == WriteRateName && number == 0)) is { } invalid
            ? $"spec.hard.{invalid} must be a {(invalid == WriteRateName ? "positive " : "")}number such as 100000, 100k or 500Mi"
        : null;

    /// <param name="spec">Must have no mistake.</param>
    public static QuotaLimits Of(RaftQuotaSpec spec)
    {
        return new(spec.Prefix, Read(BytesName), Read(KeysName), Read(WriteRateName));

        long? Read(string name) => spec.Hard!.TryGetValue(name, out var text) ? Parse(text) : null;
    }

    /// <summary>Returns a quantity with two to five digits. Small changes then cause no write of a status.</summary>
    public static string Round(long bytes) => bytes switch
    {
        >= 10L << 20 => $"{(bytes + (1 << 19)) >> 20}Mi",
        >= 10L << 10 => $"{(bytes + (1 << 9)) >> 10}Ki",
        _ => $"{bytes}",
    };

    /// <summary>Refuses 500m, which is a fraction for Kubernetes, and probably a mistake for 500M.</summary>
    private static long? Parse(string text) => text.Contains('m', StringComparison.Ordinal) ? null : ByteSize.TryParse(text);
}
