// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Protocol.Etcd;

namespace Raft.Differential.Tests.Requests;

/// <summary>Generates user, role and permission requests, and chooses the user that sends each request.</summary>
internal sealed class AuthRequests(RandomChoices random, KvRequests keys)
{
    public const string Root = "root";

    /// <summary>A user with a token that neither server has issued.</summary>
    public const string UnknownToken = "?";

    private static readonly string[] Users = ["alice", "bob", "eve"];
    private static readonly string[] Roles = ["readers", "writers", "all"];

    /// <summary>The passwords that the users may have at this point of the sequence.</summary>
    private readonly HashSet<(string User, string Password)> _passwords = [.. Users.Select(user => (user, user))];

    /// <summary>Enables authentication, with two users that have permissions.</summary>
    public IEnumerable<CallStep> Setup() =>
    [
        new(new AuthUserAddRequest { Name = Root, Password = Root }),
        new(new AuthRoleAddRequest { Name = Root }),
        new(new AuthUserGrantRoleRequest { User = Root, Role = Root }),
        new(new AuthUserAddRequest { Name = Users[0], Password = Users[0] }),
        new(new AuthUserAddRequest { Name = Users[1], Password = Users[1] }),
        new(new AuthRoleAddRequest { Name = Roles[0] }),
        new(new AuthRoleAddRequest { Name = Roles[1] }),
        new(new AuthUserGrantRoleRequest { User = Users[0], Role = Roles[0] }),
        new(new AuthUserGrantRoleRequest { User = Users[1], Role = Roles[1] }),
        new(GrantPermission(Roles[0])),
        new(GrantPermission(Roles[1])),
        new(new AuthEnableRequest()),
        .. Login(),
    ];

    /// <summary>Requests a token for each user. Before authentication is enabled, these requests are rejected.</summary>
    public static IEnumerable<CallStep> Login() =>
        new[] { Root, Users[0], Users[1] }.Select(user => new CallStep(CreateLogin(user)));

    /// <summary>Creates a login request with the user's initial password.</summary>
    public static AuthenticateRequest CreateLogin(string user) => new() { Name = user, Password = user };

    /// <summary>The user that sends the next request.</summary>
    public string? Caller() => random.Weighted<string?>(
        (10, () => Root), (6, () => Users[0]), (6, () => Users[1]), (2, () => null), (1, () => UnknownToken));

    public IMessage Any() => random.Weighted<IMessage>(
        (2, () => new AuthEnableRequest()),
        (1, () => new AuthDisableRequest()),
        (2, () => new AuthStatusRequest()),
        (4, () => new AuthenticateRequest { Name = User(), Password = Password() }),
        (4, AddUser),
        (2, () => new AuthUserGetRequest { Name = User() }),
        (1, () => new AuthUserListRequest()),
        (1, () => new AuthUserDeleteRequest { Name = User() }),
        (1, ChangePassword),
        (4, () => new AuthUserGrantRoleRequest { User = User(), Role = Role() }),
        (2, () => new AuthUserRevokeRoleRequest { Name = User(), Role = Role() }),
        (3, () => new AuthRoleAddRequest { Name = Role() }),
        (2, () => new AuthRoleGetRequest { Role = Role() }),
        (1, () => new AuthRoleListRequest()),
        (1, () => new AuthRoleDeleteRequest { Role = Role() }),
        (5, () => GrantPermission(Role())),
        (3, () => new AuthRoleRevokePermissionRequest { Role = Role(), Key = keys.Key(), RangeEnd = keys.AnyEnd() }));

    private AuthUserAddRequest AddUser()
    {
        var user = User();
        var password = PasswordFor(user);
        var hasNoPassword = user != Root && random.Percent(20);
        _passwords.Add((user, hasNoPassword ? "" : password));
        return new() { Name = user, Password = password, Options = hasNoPassword ? new() { NoPassword = true } : null };
    }

    /// <summary>Logs in instead if the password may be the current one, because only etcd would treat that as a change.</summary>
    private IMessage ChangePassword()
    {
        var user = User();
        var password = PasswordFor(user);
        if (user == Root || !_passwords.Add((user, password)))
            return new AuthenticateRequest { Name = user, Password = password };
        return new AuthUserChangePasswordRequest { Name = user, Password = password };
    }

    /// <summary>Returns a password for a user. The root password never changes, because the cleanup after each sequence needs it.</summary>
    private string PasswordFor(string user) => user == Root ? Root : Password();

    private AuthRoleGrantPermissionRequest GrantPermission(string role) => new()
    {
        Name = role,
        Perm = random.Percent(2) ? null : new()
        {
            PermType = random.Pick(Permission.Types.Type.Read, Permission.Types.Type.Write, Permission.Types.Type.Readwrite),
            Key = keys.Key(),
            RangeEnd = keys.AnyEnd(),
        },
    };

    private string User() => random.Weighted((12, () => random.Pick(Users)), (3, () => Root), (1, () => ""), (1, () => "nobody"));

    private string Password() => random.Weighted((8, () => random.Pick(Users)), (1, () => ""), (1, () => "wrong"));

    private string Role() => random.Weighted((12, () => random.Pick(Roles)), (2, () => Root), (1, () => ""), (1, () => "none"));
}
