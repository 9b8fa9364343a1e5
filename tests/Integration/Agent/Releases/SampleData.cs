// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Agent.Tests.Releases;

/// <summary>Writes every kind of replicated state through the client API, and describes what a client can read.</summary>
internal static class SampleData
{
    private static readonly ByteString All = ByteString.CopyFrom(0);

    /// <summary>Leaves authentication enabled.</summary>
    /// <returns>A client session, and the revision of its first request, which is a put.</returns>
    public static async Task<(ulong Session, long Revision)> WriteAsync(GrpcChannel channel, int round)
    {
        var (kv, leases, auth) = (new KV.KVClient(channel), new Lease.LeaseClient(channel), new Auth.AuthClient(channel));
        if (round == 1)
        {
            await auth.UserAddAsync(new() { Name = "root", Password = "secret" });
            await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
            await auth.AuthEnableAsync(new());
        }

        var root = await LogInAsync(channel);
        var name = $"round{round}";
        await auth.RoleAddAsync(new() { Name = name }, root);
        await auth.RoleGrantPermissionAsync(new() { Name = name, Perm = new() { Key = Key("a"), RangeEnd = Key("z") } }, root);
        await auth.UserAddAsync(new() { Name = name, Password = "secret" }, root);
        await auth.UserGrantRoleAsync(new() { User = name, Role = name }, root);

        root = await LogInAsync(channel);
        foreach (var lease in new[] { round, 100 + round })
        {
            await leases.LeaseGrantAsync(new() { ID = lease, TTL = 100_000 }, root);
            await kv.PutAsync(new() { Key = Key($"leased/{lease}"), Lease = lease }, root);
        }

        await leases.LeaseRevokeAsync(new() { ID = 100 + round }, root);
        for (var number = 0; number < 20; number++)
        {
            var put = new PutRequest { Key = Key($"many/{number % 4}"), Value = Key(new string('v', number * number * 12)) };
            var counter = new PutRequest { Key = ByteString.CopyFrom(0xff, 0, 1), Value = Key($"{number}") };
            await kv.TxnAsync(new() { Success = { new RequestOp { RequestPut = put }, new RequestOp { RequestPut = counter } } }, root);
        }

        await kv.DeleteRangeAsync(new() { Key = Key("many/0"), RangeEnd = Key("many/2") }, root);
        await kv.CompactAsync(new() { Revision = 4 * round }, root);

        var session = (await new Sessions.SessionsClient(channel).OpenAsync(new() { TtlMs = 86_400_000 }, root)).Session;
        var once = await kv.PutAsync(new() { Key = Key("once") }, [.. root, new("raft-session", $"{session}"), new("raft-sequence", "1")]);
        return (session, once.Header.Revision);

        ByteString Key(string text) => ByteString.CopyFromUtf8($"{round}/{text}");
    }

    public static async Task<Metadata> LogInAsync(GrpcChannel channel) =>
        [new("token", (await new Auth.AuthClient(channel).AuthenticateAsync(new() { Name = "root", Password = "secret" })).Token)];

    /// <summary>Lists the keys at every readable revision, the leases, the users and the roles.</summary>
    public static async Task<List<string>> DescribeAsync(GrpcChannel channel)
    {
        var (kv, leases, auth) = (new KV.KVClient(channel), new Lease.LeaseClient(channel), new Auth.AuthClient(channel));
        var root = await LogInAsync(channel);
        var hash = await new Maintenance.MaintenanceClient(channel).HashKVAsync(new(), root);
        List<string> lines = [$"hash {hash.Hash} from {hash.CompactRevision} to {hash.Header.Revision}"];
        for (var revision = hash.CompactRevision; revision <= hash.Header.Revision; revision++)
            lines.Add($"revision {revision}: {(await kv.RangeAsync(new() { Key = All, RangeEnd = All, Revision = revision }, root)).Kvs}");
        foreach (var id in (await leases.LeaseLeasesAsync(new(), root)).Leases.Select(lease => lease.ID).Order())
        {
            var lease = await leases.LeaseTimeToLiveAsync(new() { ID = id, Keys = true }, root);
            lines.Add($"lease {id}: {lease.GrantedTTL} s, {lease.Keys}");
        }

        foreach (var user in (await auth.UserListAsync(new(), root)).Users)
            lines.Add($"user {user}: {(await auth.UserGetAsync(new() { Name = user }, root)).Roles}");
        foreach (var role in (await auth.RoleListAsync(new(), root)).Roles)
            lines.Add($"role {role}: {(await auth.RoleGetAsync(new() { Role = role }, root)).Perm}");
        return lines;
    }

    /// <summary>Lists each change with its time.</summary>
    public static async Task<string> DescribeHistoryAsync(GrpcChannel channel)
    {
        var request = new ListChangesRequest { Key = All, RangeEnd = All, Limit = 1000, Values = true };
        var response = await new Revisions.RevisionsClient(channel).ListChangesAsync(request, await LogInAsync(channel));
        return string.Join('\n', response.Changes);
    }

    public static async Task<StandbyStatus> ReadStandbyAsync(GrpcChannel channel) =>
        await new Standby.StandbyClient(channel).StatusAsync(new(), await LogInAsync(channel));

    /// <summary>The agent has no password, so it can read only while authentication is disabled.</summary>
    public static async Task DisableAuthenticationAsync(GrpcChannel channel) =>
        await new Auth.AuthClient(channel).AuthDisableAsync(new(), await LogInAsync(channel));
}
