// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Google.Protobuf.Reflection;
using Raft.Protocol.V1;
using static Raft.Benchmarks.Calls.Rows.Fixture;

namespace Raft.Benchmarks.Calls.Rows;

/// <summary>The rows of the methods that etcd lacks.</summary>
internal static class ExtensionRows
{
    private const int TtlMs = 60_000;

    public static IEnumerable<CallRow> All =>
    [
        Row(Sessions.Descriptor, "Open", new OpenSessionRequest { TtlMs = TtlMs }),
        InSession("KeepAlive", static session => new KeepAliveSessionRequest { Session = session }),
        InSession("Close", static session => new CloseSessionRequest { Session = session }),
        Row(Tenants.Descriptor, "Usage", new UsageRequest { Prefix = Bytes("/") }, slowWith: Inputs.Many),
        Row(Tenants.Descriptor, "Load", new LoadRequest()),
        new(Tenants.Descriptor, "SetQuota", SetQuotaAsync) { SlowWith = Inputs.Many },
        Row(Tenants.Descriptor, "ListQuotas", new ListQuotasRequest()),
        Row(Revisions.Descriptor, "ListChanges", new ListChangesRequest { Key = Bytes(Listed), RangeEnd = EndOf(Listed) }, Inputs.Many),
        new(Revisions.Descriptor, "Locate", LocateAsync),
        Row(Standby.Descriptor, "Status", new StandbyStatusRequest()),
        Row(Standby.Descriptor, "ReadPasswords", new ReadPasswordsRequest()),
        Row(Archive.Descriptor, "Snapshot", new ArchiveSnapshotRequest(), slowWith: Inputs.Basic),
        Row(Archive.Descriptor, "Position", new PositionRequest()),
        Row(Archive.Descriptor, "ReadAccess", new ReadAccessRequest()),
        new(Archive.Descriptor, "Follow", FollowAsync),
        Row(Passwords.Descriptor, "Ensure", new EnsurePasswordRequest { User = WideUser, Password = Password }, slowWith: Inputs.Basic),
        Row(MemberStatus.Descriptor, "Watch", new WatchStatusRequest { Once = true }),
    ];

    private static CallRow Row(ServiceDescriptor service, string method, IMessage request, Inputs slowWith = Inputs.None) =>
        new(service, method, (trial, _) => trial.TimeAsync(request)) { SlowWith = slowWith };

    private static CallRow InSession(string method, Func<ulong, IMessage> create) =>
        new(Sessions.Descriptor, method, async (trial, fixture) =>
        {
            var opened = await new Sessions.SessionsClient(fixture.Leader).OpenAsync(new() { TtlMs = TtlMs });
            await trial.TimeAsync(create(opened.Session));
        });

    private static async Task SetQuotaAsync(CallTrial trial, Fixture fixture)
    {
        var unlimited = new Quota { Prefix = Bytes(Listed) };
        await trial.TimeAsync(new SetQuotaRequest { Quota = new(unlimited) { Keys = fixture.Input.Keys } });
        await new Tenants.TenantsClient(fixture.Leader).SetQuotaAsync(new() { Quota = unlimited });
    }

    private static Task LocateAsync(CallTrial trial, Fixture fixture) =>
        trial.TimeAsync(new LocateRequest { Revision = fixture.OldRevision });

    private static async Task FollowAsync(CallTrial trial, Fixture fixture)
    {
        var position = await new Archive.ArchiveClient(fixture.Leader).PositionAsync(new());
        await trial.TimeAsync(new FollowRequest { StartIndex = position.CommitIndex }, CallTrial.FirstResponse);
    }
}
