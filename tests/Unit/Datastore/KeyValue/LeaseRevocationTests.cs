// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;
using Raft.KeyValue.Leases;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.KeyValue.Tests.TestCommands;

namespace Raft.KeyValue.Tests;

/// <summary>Verifies the revocation of a lease that has too many keys for one command.</summary>
public sealed class LeaseRevocationTests
{
    private const long Lease = 7;
    private const int BatchKeys = 2_000;
    private const int Keys = 3 * BatchKeys;

    private readonly TestStore _store = new();

    public LeaseRevocationTests()
    {
        _store.Do<LeaseGrantResponse>(new LeaseGrantRequest { ID = Lease, TTL = 60 });
        var puts = Enumerable.Range(0, Keys).Select(static i => new RequestOp { RequestPut = Attach($"{i:d6}") });
        _store.Txn(new TxnRequest { Success = { puts } });
    }

    [Fact]
    public void Each_batch_deletes_keys_in_one_revision_and_the_last_batch_deletes_the_lease()
    {
        var revision = _store.Revision;
        foreach (var batch in new[] { 1, 2, 3 })
        {
            Assert.Null(_store.Apply(NextCommand()).Error);

            Assert.Equal((revision + batch, Keys - (batch * BatchKeys)), (_store.Revision, CountKeys()));
            Assert.Equal(batch < 3 ? new GrantedLease(Lease, 60, IsRevoking: true) : null, FindLease());
        }
    }

    [Fact]
    public void A_batch_skips_a_key_that_was_detached_after_the_batch_was_proposed()
    {
        var batch = NextCommand();
        _store.Put("000000", "detached");

        Assert.Null(_store.Apply(batch).Error);

        Assert.Equal("detached", _store.Get("000000"));
    }

    [Fact]
    public void A_batch_ends_early_if_its_keys_have_grown_after_it_was_proposed()
    {
        var batch = NextCommand();
        for (var i = 0; i < 10; i++)
            _store.Do<PutResponse>(Attach($"{i:d6}", valueBytes: 1 << 20));

        Assert.Null(_store.Apply(batch).Error);

        Assert.Equal(Keys - 4, CountKeys());
    }

    [Fact]
    public void A_lease_scan_starts_after_the_keys_that_the_revocation_has_already_deleted()
    {
        _store.Apply(NextCommand());

        using var view = _store.Store.OpenView();
        Assert.Equal(KeyLayout.AttachedKey(Lease, Bytes($"{BatchKeys:d6}").Span), LeaseTable.GetScanStart(view.Reader, Lease));
    }

    /// <summary>
    /// A new key that sorts before the scan start would survive, and other new keys could prolong the revocation forever.
    /// </summary>
    [Fact]
    public void Rejects_new_keys_after_the_first_batch()
    {
        _store.Apply(NextCommand());

        Assert.Equal(StoreError.LeaseNotFound, _store.Apply(Command(Attach("0"))).Error);
        var transaction = new TxnRequest { Success = { new RequestOp { RequestPut = Attach("0") } } };
        Assert.Equal(StoreError.LeaseNotFound, _store.Apply(Command(transaction)).Error);
    }

    [Fact]
    public void A_batch_deletes_the_lease_if_a_client_has_deleted_the_remaining_keys()
    {
        _store.Apply(NextCommand());
        _store.Do<DeleteRangeResponse>(new DeleteRangeRequest { Key = Bytes("0"), RangeEnd = Bytes("1") });

        Assert.Null(_store.Apply(NextCommand()).Error);

        Assert.Null(FindLease());
    }

    [Fact]
    public void Only_the_first_of_several_concurrent_requests_deletes_keys()
    {
        var (first, second) = (NextCommand(), NextCommand());

        Assert.Null(_store.Apply(first).Error);
        Assert.Null(_store.Apply(second).Error);

        Assert.Equal(Keys - BatchKeys, CountKeys());
    }

    [Fact]
    public void A_late_batch_does_not_revoke_a_new_lease_with_the_same_ID()
    {
        _store.Apply(NextCommand());
        var late = NextCommand();
        _store.Do<LeaseRevokeResponse>(new LeaseRevokeRequest { ID = Lease });
        _store.Do<LeaseGrantResponse>(new LeaseGrantRequest { ID = Lease, TTL = 30 });

        _store.Apply(late);

        Assert.Equal(new GrantedLease(Lease, 30), FindLease());
    }

    private static PutRequest Attach(string key, int valueBytes = 0) =>
        new() { Key = Bytes(key), Value = Bytes(new string('v', valueBytes)), Lease = Lease };

    private long CountKeys() => _store.Range("0", "\0").Count;

    private GrantedLease? FindLease()
    {
        using var view = _store.Store.OpenView();
        return view.FindLease(Lease);
    }

    private Command NextCommand()
    {
        using var view = _store.Store.OpenView();
        var first = new Command { LeaseRevoke = new() { ID = Lease } };
        LeaseRevocation.Fit(view, first, new(Bytes: 1 << 20));
        return view.FindLease(Lease) is { IsRevoking: true } ? LeaseRevocation.Continue(Lease, identity: null) : first;
    }
}
