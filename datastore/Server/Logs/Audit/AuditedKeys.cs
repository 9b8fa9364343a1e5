// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;
using Google.Protobuf;
using Raft.Client.Reading;
using Raft.KeyValue;
using Raft.KeyValue.Tenants;
using Raft.Protocol.Etcd;
using Raft.Protocol.Etcd.Elections;
using Raft.Protocol.Etcd.Locks;
using Raft.Protocol.V1;

namespace Raft.Server.Logs.Audit;

/// <summary>
/// Writes the keys and ranges of a line. Those that do not fit are replaced by one range that contains them all, so that a search for a
/// prefix never misses the line.
/// </summary>
internal sealed class AuditedKeys
{
    /// <summary>The length of a line after which no further keys are listed, in bytes.</summary>
    private const int ListedBytesMax = 12 * 1024;

    /// <summary>As the end of a range, this means that it has none.</summary>
    private static readonly ByteString NoEnd = KeyInterval.All.End;

    private readonly Utf8JsonWriter _json;
    private bool _hasStarted;
    private int _omitted;
    private (ByteString Key, ByteString End) _cover = (ByteString.Empty, ByteString.Empty);

    private AuditedKeys(Utf8JsonWriter json) => _json = json;

    public static void Write(Utf8JsonWriter json, AuditEntry entry)
    {
        var keys = new AuditedKeys(json);
        keys.Add(entry.Request, entry.Response);
        if (entry.Revoked is { } revoked)
            keys.Add(revoked);
        if (keys._omitted > 0)
            keys.List("more", keys._cover.Key, keys._cover.End, lease: 0, keys._omitted);
        if (keys._hasStarted)
            json.WriteEndArray();
    }

    private void Add(IMessage? request, IMessage? response)
    {
        switch (request)
        {
            case PutRequest put: Add("put", put.Key); break;
            case RangeRequest range: Add("get", range.Key, range.RangeEnd); break;
            case DeleteRangeRequest delete: Add("delete", delete.Key, delete.RangeEnd); break;
            case TxnRequest txn: Add(txn, response as TxnResponse); break;
            case WatchCreateRequest watch: Add("watch", watch.Key, watch.RangeEnd); break;
            case ListChangesRequest history: Add("get", history.Key, history.RangeEnd); break;
            case UsageRequest usage: AddPrefix("get", usage.Prefix); break;
            case LeaderRequest election: AddQueue("get", election.Name); break;
            case CampaignRequest campaign: AddQueue("put", campaign.Name); break;
            case LockRequest locking: AddQueue("put", locking.Name); break;
            case UnlockRequest unlock: Add("delete", unlock.Key); break;
            case ProclaimRequest { Leader: { } leader }: Add("put", leader.Key); break;
            case ResignRequest { Leader: { } leader }: Add("delete", leader.Key); break;
            case SetQuotaRequest { Quota: { } quota }: AddPrefix("quota", quota.Prefix); break;
            case AuthRoleGrantPermissionRequest { Perm: { } grant }: Add("permission", grant.Key, grant.RangeEnd); break;
            case AuthRoleRevokePermissionRequest revoke: Add("permission", revoke.Key, revoke.RangeEnd); break;
        }
    }

    /// <summary>Adds the branch that has run, or both if that is not known. The comparisons come last, as they matter least.</summary>
    private void Add(TxnRequest txn, TxnResponse? response)
    {
        var at = 0;
        foreach (var op in response is null ? txn.Success.Concat(txn.Failure) : response.Succeeded ? txn.Success : txn.Failure)
        {
            var nested = response?.Responses.ElementAtOrDefault(at++)?.ResponseTxn;
            if (op.RequestPut is { } put)
                Add("put", put.Key, lease: put.Lease);
            else
                Add(op.RequestRange ?? op.RequestDeleteRange ?? (IMessage?)op.RequestTxn, nested);
        }

        foreach (var compare in txn.Compare)
            Add("compare", compare.Key, compare.RangeEnd);
    }

    private void Add(RevokedKeys revoked)
    {
        foreach (var key in revoked.First)
            Add("delete", key);
        if (revoked.Count > revoked.First.Count)
            Omit(KeyInterval.After(revoked.First[^1]), KeyInterval.After(revoked.Last), revoked.Count - revoked.First.Count);
    }

    private void AddQueue(string operation, ByteString name) => AddPrefix(operation, ByteString.CopyFrom([.. name.Span, (byte)'/']));

    private void AddPrefix(string operation, ByteString prefix)
    {
        var (key, end) = Prefixes.RangeOf(prefix);
        Add(operation, key, end);
    }

    private void Add(string operation, ByteString key, ByteString? end = null, long lease = 0)
    {
        if (_json.BytesCommitted + _json.BytesPending < ListedBytesMax)
            List(operation, key, end, lease, count: 0);
        else
            Omit(key, end is { IsEmpty: false } ? end : KeyInterval.After(key), count: 1);
    }

    private void Omit(ByteString key, ByteString end, int count)
    {
        var isLower = _omitted == 0 || key.Span.SequenceCompareTo(_cover.Key.Span) < 0;
        var isHigher = _cover.End != NoEnd && (end == NoEnd || end.Span.SequenceCompareTo(_cover.End.Span) > 0);
        _cover = (isLower ? key : _cover.Key, isHigher ? end : _cover.End);
        _omitted += count;
    }

    private void List(string operation, ByteString key, ByteString? end, long lease, int count)
    {
        if (!_hasStarted)
            _json.WriteStartArray("keys"u8);
        _hasStarted = true;
        _json.WriteStartObject();
        _json.WriteString("op"u8, operation);
        AuditLine.WriteText(_json, "key"u8, key.Span);
        if (end is { IsEmpty: false })
            AuditLine.WriteText(_json, "end"u8, end.Span);
        AuditLine.WriteId(_json, "lease"u8, unchecked((ulong)lease));
        if (count > 0)
            _json.WriteNumber("count"u8, count);
        _json.WriteEndObject();
    }
}
