// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.Etcd;
using static Raft.Benchmarks.Calls.Rows.Fixture;

namespace Raft.Benchmarks.Calls.Rows;

internal static class LeaseRows
{
    public static IEnumerable<CallRow> All =>
    [
        new(Lease.Descriptor, "LeaseLeases", ListAsync),
        new(Lease.Descriptor, "LeaseTimeToLive", static (trial, _) => trial.TimeAsync(new LeaseTimeToLiveRequest { ID = LeaseWithKeys })),
        new(Lease.Descriptor, "LeaseTimeToLive", "with keys", ListKeysAsync),
        new(Lease.Descriptor, "LeaseKeepAlive", RenewAsync),
        new(Lease.Descriptor, "LeaseGrant", GrantAsync),
        new(Lease.Descriptor, "LeaseRevoke", RevokeAsync) { Inputs = Inputs.Basic, SlowWith = Inputs.Many | Inputs.Large },
    ];

    private static Task ListAsync(CallTrial trial, Fixture fixture) =>
        trial.TimeAsync<LeaseLeasesResponse>(new LeaseLeasesRequest(), fixture.Input.Items, static response => response.Leases.Count);

    private static Task ListKeysAsync(CallTrial trial, Fixture fixture) => trial.TimeAsync<LeaseTimeToLiveResponse>(
        new LeaseTimeToLiveRequest { ID = LeaseWithKeys, Keys = true }, fixture.Input.Batch, static response => response.Keys.Count);

    private static Task RenewAsync(CallTrial trial, Fixture fixture) =>
        trial.TimeAsync<LeaseKeepAliveResponse>(new LeaseKeepAliveRequest { ID = LeaseWithKeys }, Ttl, static response => response.TTL);

    private static Task GrantAsync(CallTrial trial, Fixture fixture) =>
        trial.TimeAsync(new LeaseGrantRequest { ID = fixture.NewNumber(), TTL = Ttl });

    private static async Task RevokeAsync(CallTrial trial, Fixture fixture)
    {
        var lease = await fixture.GrantLeaseAsync();
        await fixture.CreateKeysAsync(fixture.NewPrefix(), fixture.Input.Batch, lease);
        await trial.TimeAsync(new LeaseRevokeRequest { ID = lease });
    }
}
