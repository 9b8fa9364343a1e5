// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Auth;
using Raft.KeyValue.History;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Leases;
using Raft.KeyValue.Ports;
using Raft.KeyValue.Reading;
using Raft.KeyValue.Tenants;
using Raft.KeyValue.Writing;
using Raft.Protocol.V1;

namespace Raft.KeyValue;

/// <summary>
/// Fills an empty ordered store with the data of another cluster and preserves its revisions. The input is untrusted: each method throws
/// <see cref="InvalidDataException"/> if it would violate an invariant of the store. The store is usable only after <see cref="Complete"/>.
/// </summary>
public sealed class StoreImport
{
    private const int BatchBytes = 1024 * 1024;

    /// <summary>The approximate memory overhead of a record in a batch, in bytes.</summary>
    private const int RecordBytes = 256;

    private readonly IOrderedStore _ordered;
    private readonly StoreState _state;
    private readonly Overlay _overlay = new();
    private readonly ByteArena _arena = new();
    private ChangePosition _last = ChangePosition.EndOf(StoreState.Initial.Revision);
    private QuotaSet _quotas = QuotaSet.Empty;
    private long _batchBytes;
    private bool _hasAuthRecords;
    private bool _hasRoot;

    /// <param name="compactedRevision">The oldest revision that can be read, or -1 if the data has never been compacted.</param>
    public StoreImport(IOrderedStore ordered, long compactedRevision)
    {
        if (compactedRevision is < -1 or > StoreState.RevisionJumpMax)
            throw new InvalidDataException($"The compacted revision {compactedRevision} is out of range.");
        (_ordered, _state) = (ordered, StoreState.Initial.CompactedTo(compactedRevision) with { Format = StoreState.LatestFormat });
        BeginBatch();
    }

    /// <summary>Adds the next version. Versions must be added in the order of their creation.</summary>
    public void Add(KeyVersion version)
    {
        var position = new ChangePosition(version.Revision, version.Sub);
        if (!position.IsAfter(_last) || version.Sub < 0 || version.Revision > StoreState.RevisionJumpMax)
            throw new InvalidDataException($"Change {version.Sub} of revision {version.Revision} is out of order or out of range.");
        var pair = new StoredPair(version.Pair.Span);
        if (pair.Key.IsEmpty || pair.IsReference || !(version.IsTombstone || IsPutAt(pair, version.Revision)))
            throw new InvalidDataException($"Change {version.Sub} of revision {version.Revision} contains an invalid key-value pair.");
        new RevisionWriter(_overlay, _arena, [], version.Revision, _state).Import(pair, version.Sub, version.IsTombstone);
        _last = position;
        EndRecord(version.Pair.Length);
    }

    public void Add(GrantedLease lease)
    {
        if (lease.TtlSeconds <= 0 || LeaseTable.Grant(_overlay, new() { ID = lease.Id, TTL = lease.TtlSeconds }) is not null)
            throw new InvalidDataException($"The lease {lease.Id:x} with a TTL of {lease.TtlSeconds} s is invalid or a duplicate.");
        EndRecord(0);
    }

    public void Add(UserRecord user)
    {
        AddAuthRecord(KeyLayout.UserKey(user.Name), user.Name, user);
        _hasRoot |= user.Name == AuthState.Root && user.Roles.Contains(AuthState.Root);
    }

    public void Add(RoleRecord role) => AddAuthRecord(KeyLayout.RoleKey(role.Name), role.Name, role);

    /// <summary>Adds a quota. All versions must have been added, because it counts them.</summary>
    public void Add(Quota quota)
    {
        var ledger = new QuotaLedger(_overlay, _quotas);
        if (ledger.Set(quota) is { } error)
            throw new InvalidDataException($"A quota is invalid: {error.Message}.");

        ledger.Flush();
        _quotas = ledger.Quotas;
        EndRecord(quota.CalculateSize());
    }

    public void Complete(bool isAuthEnabled, ulong authRevision)
    {
        if (isAuthEnabled && !_hasRoot)
            throw new InvalidDataException("Authentication is enabled, but there is no user root with the role root.");
        if (authRevision > StoreState.RevisionJumpMax)
            throw new InvalidDataException($"The auth revision {authRevision} is out of range.");

        // Advance the auth revision if there are users or roles, because the store does not load them at the initial auth revision.
        var authMin = _hasAuthRecords ? AuthVersion.Initial.Next : AuthVersion.Initial;
        var state = _state with
        {
            Revision = Math.Max(_last.Main, _state.CompactedRevision),
            Auth = new(isAuthEnabled, Math.Max(authRevision, authMin.Revision)),
        };
        _overlay.Put(KeyLayout.State, state.Encode());
        _ordered.Write(_overlay.TakeBatch());
    }

    private static bool IsPutAt(StoredPair pair, long revision) =>
        pair.ModRevision == revision && pair.CreateRevision > 0 && pair.CreateRevision <= revision
        && pair.Version is > 0 and <= StoreState.RevisionJumpMax;

    private void AddAuthRecord(byte[] key, string name, IMessage record)
    {
        if (name.Length == 0 || _overlay.TryGet(key, out _))
            throw new InvalidDataException("The name of a user or role is empty or a duplicate.");
        var encoded = record.ToByteArray();
        _overlay.Put(key, encoded);
        _hasAuthRecords = true;
        EndRecord(encoded.Length);
    }

    private void EndRecord(int bytes)
    {
        _batchBytes += bytes + RecordBytes;
        if (_batchBytes < BatchBytes)
            return;
        _ordered.Write(_overlay.TakeBatch());
        BeginBatch();
    }

    private void BeginBatch()
    {
        _overlay.Begin(new CommittedReader(_ordered, cache: null, _last.Main));
        _batchBytes = 0;
    }
}
