// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Auth;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.KeyValue.Tests.Auth;

/// <summary>A store with helpers that send requests as a user.</summary>
internal sealed class AuthFixture
{
    public TestStore Store { get; } = new();

    public long NowUnixMs { get; set; } = 1_700_000_000_000;

    public AuthState Auth => Store.Store.Auth;

    /// <summary>Creates a store with a root user and authentication enabled.</summary>
    public static AuthFixture Enabled()
    {
        var fixture = new AuthFixture();
        fixture.AddUser("root", "root");
        fixture.Do(new AuthEnableRequest());
        return fixture;
    }

    /// <summary>Returns a user's identity at the given auth revision, which defaults to the current revision.</summary>
    public AuthIdentity As(string user, ulong? revision = null) => new() { User = user, AuthRevision = revision ?? Auth.Revision };

    /// <summary>Executes a request as root and asserts that it succeeds.</summary>
    public void Do(IMessage request) => Assert.Null(GetError("root", request));

    /// <summary>Executes a request as a user and returns the error, or null.</summary>
    public StoreError? GetError(string user, IMessage request) => Send(As(user), request).Error;

    public CommandResult Send(AuthIdentity? identity, IMessage request, SessionStamp? session = null)
    {
        var command = TestCommands.Command(request);
        (command.Identity, command.Session, command.TimeUnixMs) = (identity, session, NowUnixMs);
        return Store.Apply(command);
    }

    public StoreError? Read(AuthIdentity? identity, RangeRequest request) => Store.TryRange(request, identity).Error;

    public void AddUser(string name, params string[] roles)
    {
        Do(new AuthUserAddRequest { Name = name, Options = new UserAddOptions { NoPassword = true } });
        foreach (var role in roles)
            Do(new AuthUserGrantRoleRequest { User = name, Role = role });
    }

    /// <summary>Adds a user, and a role with the same name and the given permissions.</summary>
    public void AddUserWith(string name, params (Permission.Types.Type Type, string Key, string End)[] permissions)
    {
        Do(new AuthRoleAddRequest { Name = name });
        foreach (var (type, key, end) in permissions)
            Grant(name, type, key, end);
        AddUser(name, name);
    }

    public void Grant(string role, Permission.Types.Type type, string key, string end = "") => Do(new AuthRoleGrantPermissionRequest
    {
        Name = role,
        Perm = new Permission { PermType = type, Key = TestCommands.Bytes(key), RangeEnd = TestCommands.Bytes(end) },
    });
}
