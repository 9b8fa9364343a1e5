// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using static Raft.Benchmarks.Calls.Rows.Fixture;

namespace Raft.Benchmarks.Calls.Rows;

/// <summary>The rows of users and roles. Authentication is disabled before and after each row.</summary>
internal static class AuthRows
{
    private const int GetsPerLogin = 10;

    public static IEnumerable<CallRow> All =>
    [
        Row("AuthStatus", static _ => new AuthStatusRequest()),
        Row("UserGet", static _ => new AuthUserGetRequest { Name = WideUser }),
        Row("UserList", static _ => new AuthUserListRequest()),
        Row("RoleGet", static _ => new AuthRoleGetRequest { Role = WideRole }),
        Row("RoleList", static _ => new AuthRoleListRequest()),
        Row("RoleAdd", static fixture => new AuthRoleAddRequest { Name = fixture.NewName() }),
        Row("RoleGrantPermission", NewGrant),
        Row("UserAdd", static fixture => new AuthUserAddRequest { Name = fixture.NewName(), Password = fixture.NewName() }, Inputs.Basic),
        Row("UserChangePassword", static _ => new AuthUserChangePasswordRequest { Name = WideUser, Password = Password }, Inputs.Basic),
        new(Auth.Descriptor, "RoleRevokePermission", RevokePermissionAsync),
        new(Auth.Descriptor, "RoleDelete", DeleteRoleAsync),
        WithNewUser("UserGrantRole", static (trial, _, user) => trial.TimeAsync(GrantTo(user))),
        WithNewUser("UserRevokeRole", RevokeRoleAsync),
        new(Auth.Descriptor, "UserDelete", DeleteUserAsync),
        new(Auth.Descriptor, "AuthEnable", EnableAsync) { SlowWith = Inputs.Basic },
        new(Auth.Descriptor, "AuthDisable", TimeDisableAsync) { SlowWith = Inputs.Basic },
        new(Auth.Descriptor, "Authenticate", AuthenticateAsync) { SlowWith = Inputs.Basic },
        new(KV.Descriptor, "Range", "of one key, with a token", GetWithTokenAsync) { SlowWith = Inputs.Basic },
    ];

    private static CallRow Row(string method, Func<Fixture, IMessage> create, Inputs slowWith = Inputs.None) =>
        new(Auth.Descriptor, method, (trial, fixture) => trial.TimeAsync(create(fixture))) { SlowWith = slowWith };

    private static CallRow WithNewUser(string method, Func<CallTrial, Fixture, string, Task> run) =>
        new(Auth.Descriptor, method, async (trial, fixture) =>
        {
            var user = await AddUserAsync(fixture);
            await run(trial, fixture, user);
            await fixture.Auth.UserDeleteAsync(new() { Name = user });
        });

    private static AuthRoleGrantPermissionRequest NewGrant(Fixture fixture) =>
        new() { Name = WideRole, Perm = PermissionFor(fixture.NewPrefix()) };

    private static AuthUserGrantRoleRequest GrantTo(string user) => new() { User = user, Role = WideRole };

    private static async Task<string> AddUserAsync(Fixture fixture)
    {
        var user = fixture.NewName();
        await fixture.Auth.UserAddAsync(new() { Name = user, Options = new() { NoPassword = true } });
        return user;
    }

    private static async Task RevokePermissionAsync(CallTrial trial, Fixture fixture)
    {
        var grant = NewGrant(fixture);
        await fixture.Auth.RoleGrantPermissionAsync(grant);
        var revocation = new AuthRoleRevokePermissionRequest { Role = WideRole, Key = grant.Perm.Key, RangeEnd = grant.Perm.RangeEnd };
        await trial.TimeAsync(revocation);
    }

    private static async Task DeleteRoleAsync(CallTrial trial, Fixture fixture)
    {
        var role = fixture.NewName();
        await fixture.Auth.RoleAddAsync(new() { Name = role });
        await trial.TimeAsync(new AuthRoleDeleteRequest { Role = role });
    }

    private static async Task RevokeRoleAsync(CallTrial trial, Fixture fixture, string user)
    {
        await fixture.Auth.UserGrantRoleAsync(GrantTo(user));
        await trial.TimeAsync(new AuthUserRevokeRoleRequest { Name = user, Role = WideRole });
    }

    private static async Task DeleteUserAsync(CallTrial trial, Fixture fixture)
    {
        var user = await AddUserAsync(fixture);
        await trial.TimeAsync(new AuthUserDeleteRequest { Name = user });
    }

    private static async Task EnableAsync(CallTrial trial, Fixture fixture)
    {
        await trial.TimeAsync(new AuthEnableRequest());
        await DisableAsync(fixture);
    }

    private static async Task TimeDisableAsync(CallTrial trial, Fixture fixture)
    {
        await fixture.Auth.AuthEnableAsync(new());
        trial.Token = await LogInAsync(fixture, Root);
        await trial.TimeAsync(new AuthDisableRequest());
    }

    private static async Task AuthenticateAsync(CallTrial trial, Fixture fixture)
    {
        await fixture.Auth.AuthEnableAsync(new());
        await trial.TimeAsync(new AuthenticateRequest { Name = WideUser, Password = Password });
        await DisableAsync(fixture);
    }

    private static async Task GetWithTokenAsync(CallTrial trial, Fixture fixture)
    {
        var key = (await fixture.Kv.RangeAsync(new() { Key = Bytes(Listed), RangeEnd = EndOf(Listed), Limit = 1 })).Kvs[0].Key;
        await fixture.Auth.AuthEnableAsync(new());
        trial.Token = await LogInAsync(fixture, WideUser);
        for (var get = 0; get < GetsPerLogin; get++)
            await trial.TimeAsync<RangeResponse>(new RangeRequest { Key = key }, 1, static response => response.Kvs.Count);
        await DisableAsync(fixture);
    }

    private static async Task<string> LogInAsync(Fixture fixture, string user) =>
        (await fixture.Auth.AuthenticateAsync(new() { Name = user, Password = Password })).Token;

    private static async Task DisableAsync(Fixture fixture)
    {
        var token = await LogInAsync(fixture, Root);
        await fixture.Auth.AuthDisableAsync(new(), new Metadata { { "token", token } });
    }
}
