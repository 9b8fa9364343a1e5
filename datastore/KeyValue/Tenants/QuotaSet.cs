// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Reading;
using Raft.Protocol.V1;

namespace Raft.KeyValue.Tenants;

/// <summary>The limits of all quotas, without their counters. Immutable, and held entirely in memory.</summary>
public sealed class QuotaSet
{
    private readonly Quota[] _quotas;

    /// <summary>For each quota, the index of the innermost one that encloses it, or -1.</summary>
    private readonly int[] _parents;

    private QuotaSet(IEnumerable<Quota> quotas)
    {
        _quotas = [.. quotas];
        Array.Sort(_quotas, static (left, right) => left.Prefix.Span.SequenceCompareTo(right.Prefix.Span));
        _parents = new int[_quotas.Length];
        for (var index = 0; index < _quotas.Length; index++)
            _parents[index] = FindEnclosing(index - 1, _quotas[index].Prefix.Span);
        HasWriteRates = Array.Exists(_quotas, static quota => quota.WriteRate > 0);
    }

    public int Count => _quotas.Length;

    public bool HasWriteRates { get; }

    internal static QuotaSet Empty { get; } = new([]);

    /// <summary>Returns the quotas that apply to a key, innermost first. Do not modify them.</summary>
    public IReadOnlyList<Quota> Covering(ReadOnlySpan<byte> key)
    {
        var (low, high) = (0, _quotas.Length);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = _quotas[middle].Prefix.Span.SequenceCompareTo(key) <= 0 ? (middle + 1, high) : (low, middle);
        }

        var found = new List<Quota>();
        for (var index = FindEnclosing(low - 1, key); index >= 0; index = _parents[index])
            found.Add(_quotas[index]);
        return found;
    }

    public Quota? Find(ByteString prefix) => Covering(prefix.Span) is [var quota, ..] && quota.Prefix == prefix ? quota : null;

    internal static QuotaSet Load(IStateReader reader) => new(ReadAll(reader).Select(static status => status.Quota));

    internal static IEnumerable<QuotaStatus> ReadAll(IStateReader reader)
    {
        using var cursor = reader.OpenCursor(KeyLayout.EndOf(KeyLayout.Quotas));
        for (var hasCurrent = cursor.SeekAtOrAfter([KeyLayout.Quotas]);
            hasCurrent && cursor.Key[0] == KeyLayout.Quotas;
            hasCurrent = cursor.MoveNext())
        {
            yield return QuotaStatus.Parser.ParseFrom(cursor.Value);
        }
    }

    internal static QuotaStatus? Read(IStateReader reader, ByteString prefix) =>
        reader.TryGet(KeyOf(prefix), out var record) ? QuotaStatus.Parser.ParseFrom(record.Span) : null;

    internal static byte[] KeyOf(ByteString prefix) => KeyLayout.Prefixed(KeyLayout.Quotas, prefix.Span);

    /// <param name="quota">Null removes the quota.</param>
    internal QuotaSet With(ByteString prefix, Quota? quota) =>
        new(_quotas.Where(other => other.Prefix != prefix).Concat(quota is null ? [] : [quota]));

    /// <summary>A prefix of the key is also a prefix of all quotas that sort between the two, so it is among their parents.</summary>
    private int FindEnclosing(int index, ReadOnlySpan<byte> key)
    {
        while (index >= 0 && !key.StartsWith(_quotas[index].Prefix.Span))
            index = _parents[index];
        return index;
    }
}
