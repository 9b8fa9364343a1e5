// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.InMemory;
using Raft.KeyValue.Auth;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.KeyValue.Tests.TestCommands;

namespace Raft.KeyValue.Tests.Auth;

/// <summary>Verifies that user and role management follows etcd's rules.</summary>
public sealed class AuthManagementTests
{
    private readonly AuthFixture _fixture = new();

    [Fact]
    public void Authentication_is_disabled_in_an_empty_store() =>
        Assert.Equal((false, 1ul), (_fixture.Auth.IsEnabled, _fixture.Auth.Revision));

    [Fact]
    public void Enabling_authentication_requires_the_root_user_with_the_root_role()
    {
        Assert.Equal(AuthError.RootUserMissing, _fixture.GetError("", new AuthEnableRequest()));
        _fixture.AddUser("root");
        Assert.Equal(AuthError.RootRoleMissing, _fixture.GetError("", new AuthEnableRequest()));
        _fixture.Do(new AuthUserGrantRoleRequest { User = "root", Role = "root" });
        var revision = _fixture.Auth.Revision;

        Assert.Null(_fixture.GetError("", new AuthEnableRequest()));
        Assert.Equal((true, revision), (_fixture.Auth.IsEnabled, _fixture.Auth.Revision));
        Assert.Equal(AuthError.UserEmpty, _fixture.GetError("", new AuthEnableRequest()));
        Assert.Null(_fixture.GetError("root", new AuthEnableRequest()));
        Assert.Null(_fixture.GetError("root", new AuthDisableRequest()));
        Assert.Equal((false, revision + 1), (_fixture.Auth.IsEnabled, _fixture.Auth.Revision));
        Assert.Null(_fixture.GetError("", new AuthDisableRequest()));
        Assert.Equal(revision + 1, _fixture.Auth.Revision);
    }

    /// <summary>The limits are needed because deleting a role rewrites all its users in one step, which blocks other writes.</summary>
    [Fact]
    public void User_and_role_records_are_limited_in_size()
    {
        Assert.Equal(
            AuthError.NameTooLong, _fixture.GetError("", new AuthUserAddRequest { Name = new string('u', AuthError.NameLengthMax + 1) }));
        Assert.Equal(
            AuthError.NameTooLong, _fixture.GetError("", new AuthRoleAddRequest { Name = new string('r', AuthError.NameLengthMax + 1) }));

        _fixture.AddUser("carol");
        Assert.Equal(AuthError.TooManyRoles, FirstError(i =>
        {
            var name = $"{i:d4}".PadRight(AuthError.NameLengthMax, 'r');
            _fixture.Do(new AuthRoleAddRequest { Name = name });
            return new AuthUserGrantRoleRequest { User = "carol", Role = name };
        }));
        _fixture.Do(new AuthRoleAddRequest { Name = "large" });
        Assert.Equal(AuthError.TooManyPermissions, FirstError(static i =>
            new AuthRoleGrantPermissionRequest { Name = "large", Perm = new() { Key = Bytes($"{i:d4}".PadRight(100_000, 'k')) } }));

        StoreError? FirstError(Func<int, IMessage> request) =>
            Enumerable.Range(0, 100).Select(i => _fixture.GetError("", request(i))).FirstOrDefault(static error => error is not null);
    }

    /// <summary>One user can have all roles, and other writes wait while that user's permissions are merged.</summary>
    [Fact]
    public void The_total_number_of_permissions_is_limited()
    {
        const int Roles = 2_000;
        var transaction = new TestStore().Store.Begin();
        for (var i = 0; i < Roles; i++)
            transaction.Apply(Command(new AuthRoleAddRequest { Name = $"{i}" }));

        var grants = Enumerable.Range(0, 65_000)
            .Select(static i => new AuthRoleGrantPermissionRequest { Name = $"{i % Roles}", Perm = new() { Key = Bytes($"{i}") } });

        Assert.Contains(AuthError.TooMuchData, grants.Select(grant => transaction.Apply(Command(grant)).Error));
    }

    /// <summary>Deleting a role rewrites all its users in one command, so their total size must be limited.</summary>
    [Fact]
    public void The_total_size_of_users_and_roles_is_limited()
    {
        const int UsersMax = 277;
        var store = new TestStore();
        var hash = Convert.ToBase64String(new byte[60_000]);
        AuthUserAddRequest User(int number) => new() { Name = $"user{number}", HashedPassword = hash };
        store.Do<AuthRoleAddResponse>(new AuthRoleAddRequest { Name = "role" });
        store.Do<AuthRoleGrantPermissionResponse>(new AuthRoleGrantPermissionRequest { Name = "role", Perm = new() { Key = Bytes("a") } });
        for (var i = 0; i < UsersMax; i++)
        {
            store.Do<AuthUserAddResponse>(User(i));
            store.Do<AuthUserGrantRoleResponse>(new AuthUserGrantRoleRequest { User = $"user{i}", Role = "role" });
        }

        Assert.Equal(AuthError.TooMuchData, store.GetError(User(UsersMax)));
        store.Do<AuthUserDeleteResponse>(new AuthUserDeleteRequest { Name = "user0" });
        Assert.Null(store.GetError(User(UsersMax)));

        // A restarted member must calculate the same size, or it would make different decisions.
        store.Do<AuthRoleDeleteResponse>(new AuthRoleDeleteRequest { Role = "role" });
        Assert.Equal(store.Store.Begin().Auth.Size, new KeyValueStore(store.Disk).Begin().Auth.Size);
    }

    /// <summary>After any change to users or roles, other writes wait while each user's permissions are merged again.</summary>
    [Fact]
    public void A_role_counts_against_the_limit_once_for_each_of_its_users()
    {
        const int UsersMax = 50;
        var store = new TestStore();
        store.Do<AuthRoleAddResponse>(new AuthRoleAddRequest { Name = "role" });
        Assert.Null(Permit(new string('a', 1_000_000)));
        for (var i = 0; i < UsersMax + 2; i++)
            store.Do<AuthUserAddResponse>(new AuthUserAddRequest { Name = $"user{i}" });
        Assert.All(Enumerable.Range(0, UsersMax), user => Assert.Null(Grant(user)));

        Assert.Equal(AuthError.TooManyGrants, Grant(UsersMax));
        Assert.Equal(AuthError.TooManyGrants, Permit(new string('b', 10_000)));

        store.Do<AuthUserDeleteResponse>(new AuthUserDeleteRequest { Name = "user0" });
        Assert.Null(Grant(UsersMax));
        store.Do<AuthUserRevokeRoleResponse>(new AuthUserRevokeRoleRequest { Name = "user1", Role = "role" });
        Assert.Null(Grant(UsersMax + 1));
        Assert.Null(Permit("b"));
        Assert.Equal(store.Store.Begin().Auth.Size, new KeyValueStore(store.Disk).Begin().Auth.Size);

        StoreError? Grant(int user) => store.GetError(new AuthUserGrantRoleRequest { User = $"user{user}", Role = "role" });

        StoreError? Permit(string key) =>
            store.GetError(new AuthRoleGrantPermissionRequest { Name = "role", Perm = new() { Key = Bytes(key) } });
    }

    public static TheoryData<string, IMessage, string?> Changes => new()
    {
        { "add a user without a name", new AuthUserAddRequest(), "user name is empty" },
        { "add an existing user", new AuthUserAddRequest { Name = "alice" }, "user name already exists" },
        {
            "add a user with an invalid hash", new AuthUserAddRequest { Name = "bob", HashedPassword = "?" },
            "auth: authentication failed, password was given for no password user"
        },
        { "add a user", new AuthUserAddRequest { Name = "bob" }, null },
        { "delete a missing user", new AuthUserDeleteRequest { Name = "bob" }, "user name not found" },
        { "delete a user", new AuthUserDeleteRequest { Name = "alice" }, null },
        { "change the password of a missing user", new AuthUserChangePasswordRequest { Name = "bob" }, "user name not found" },
        { "change a password", new AuthUserChangePasswordRequest { Name = "alice", HashedPassword = "aGFzaA==" }, null },
        { "grant a role to a missing user", new AuthUserGrantRoleRequest { User = "bob", Role = "reader" }, "user name not found" },
        { "grant a missing role", new AuthUserGrantRoleRequest { User = "alice", Role = "writer" }, "role name not found" },
        { "grant the role root, which has not been added", new AuthUserGrantRoleRequest { User = "alice", Role = "root" }, null },
        { "revoke a role from a missing user", new AuthUserRevokeRoleRequest { Name = "bob", Role = "reader" }, "user name not found" },
        {
            "revoke a role that the user does not have", new AuthUserRevokeRoleRequest { Name = "alice", Role = "writer" },
            "role is not granted to the user"
        },
        { "revoke a role", new AuthUserRevokeRoleRequest { Name = "alice", Role = "reader" }, null },
        { "add a role without a name", new AuthRoleAddRequest(), "role name is empty" },
        { "add an existing role", new AuthRoleAddRequest { Name = "reader" }, "role name already exists" },
        { "add a role", new AuthRoleAddRequest { Name = "writer" }, null },
        { "delete a missing role", new AuthRoleDeleteRequest { Role = "writer" }, "role name not found" },
        { "delete a role", new AuthRoleDeleteRequest { Role = "reader" }, null },
        { "grant no permission", new AuthRoleGrantPermissionRequest { Name = "reader" }, "permission not given" },
        { "grant a permission without a key", Grant("reader", "", ""), "invalid auth management" },
        { "grant a permission for an empty range", Grant("reader", "b", "b"), "invalid auth management" },
        { "grant a permission to a missing role", Grant("writer", "a", ""), "role name not found" },
        { "grant a permission", Grant("reader", "a", ""), null },
        {
            "revoke a permission from a missing role", new AuthRoleRevokePermissionRequest { Role = "writer", Key = Bytes("k") },
            "role name not found"
        },
        {
            "revoke a permission for a different range",
            new AuthRoleRevokePermissionRequest { Role = "reader", Key = Bytes("k"), RangeEnd = Bytes("m") },
            "permission is not granted to the role"
        },
        { "revoke a permission", new AuthRoleRevokePermissionRequest { Role = "reader", Key = Bytes("k"), RangeEnd = Bytes("l") }, null },
    };

    [Theory]
    [MemberData(nameof(Changes))]
    public void Only_successful_changes_increment_the_auth_revision(string change, IMessage request, string? expected)
    {
        AddRoleAndUser();
        var before = _fixture.Auth;
        var content = _fixture.Store.Disk.Content
            .ToDictionary(entry => Convert.ToHexString(entry.Key), entry => Convert.ToHexString(entry.Value));

        var error = _fixture.GetError("", request);

        Assert.True(expected == error?.Message.Replace("etcdserver: ", "", StringComparison.Ordinal), $"{change}: {error}");
        Assert.Equal(before.Revision + (expected is null ? 1ul : 0ul), _fixture.Auth.Revision);
        if (expected is not null)
            Assert.Equal(
                content,
                _fixture.Store.Disk.Content
                    .ToDictionary(entry => Convert.ToHexString(entry.Key), entry => Convert.ToHexString(entry.Value)));
    }

    [Fact]
    public void Granting_a_role_again_has_no_effect()
    {
        AddRoleAndUser();
        var revision = _fixture.Auth.Revision;
        Assert.Null(_fixture.GetError("", new AuthUserGrantRoleRequest { User = "alice", Role = "reader" }));
        Assert.Equal(revision, _fixture.Auth.Revision);
    }

    [Fact]
    public void Root_cannot_be_removed_while_authentication_is_enabled()
    {
        AddRoleAndUser();
        _fixture.AddUser("root", "root");
        _fixture.Do(new AuthRoleAddRequest { Name = "root" });
        IMessage[] requests =
        [
            new AuthUserRevokeRoleRequest { Name = "root", Role = "root" },
            new AuthRoleDeleteRequest { Role = "root" },
            new AuthUserDeleteRequest { Name = "root" },
        ];
        _fixture.Do(new AuthEnableRequest());
        foreach (var request in requests)
            Assert.Equal(AuthError.InvalidManagement, _fixture.GetError("root", request));
        _fixture.Do(new AuthDisableRequest());
        foreach (var request in requests)
            Assert.Null(_fixture.GetError("", request));
    }

    [Fact]
    public void User_roles_are_sorted_and_a_deleted_role_is_removed_from_its_users()
    {
        AddRoleAndUser();
        _fixture.Do(new AuthRoleAddRequest { Name = "b" });
        _fixture.Do(new AuthUserGrantRoleRequest { User = "alice", Role = "b" });
        Assert.Equal(["b", "reader"], _fixture.Auth.FindUser("alice")!.Roles);
        var revision = _fixture.Auth.Revision;

        _fixture.Do(new AuthRoleDeleteRequest { Role = "reader" });

        Assert.Equal(["b"], _fixture.Auth.FindUser("alice")!.Roles);
        Assert.Equal(revision + 1, _fixture.Auth.Revision);
    }

    [Fact]
    public void Permissions_are_sorted_by_key_and_unique_for_each_range()
    {
        AddRoleAndUser();
        _fixture.Grant("reader", Permission.Types.Type.Read, "z");
        _fixture.Grant("reader", Permission.Types.Type.Read, "a");
        _fixture.Grant("reader", Permission.Types.Type.Write, "k", "m");
        _fixture.Grant("reader", Permission.Types.Type.Readwrite, "k", "l");

        Assert.Equal(
            ["a  Read", "k l Readwrite", "k m Write", "z  Read"],
            _fixture.Auth.PermissionsOf("reader")!.Select(one => $"{one.Key.ToStringUtf8()} {one.RangeEnd.ToStringUtf8()} {one.PermType}"));
    }

    [Fact]
    public void The_root_role_is_created_with_an_empty_permission_list()
    {
        Assert.Null(_fixture.Auth.PermissionsOf("root"));
        _fixture.Do(new AuthRoleAddRequest { Name = "root" });
        Assert.Empty(_fixture.Auth.PermissionsOf("root")!);
    }

    [Fact]
    public void Users_and_roles_survive_a_restart_and_the_installation_of_a_snapshot()
    {
        AddRoleAndUser();
        _fixture.AddUser("root", "root");
        _fixture.Do(new AuthEnableRequest());
        var restarted = new KeyValueStore(_fixture.Store.Disk.Clone());
        AssertSame(restarted.Auth);

        var disk = new InMemoryOrderedStore();
        var other = new KeyValueStore(disk);
        var batch = new Ports.OrderedBatch();
        foreach (var (key, value) in _fixture.Store.Disk.Content)
            batch.Put(key, value);
        disk.Write(batch);
        other.Reload();
        AssertSame(other.Auth);

        void AssertSame(AuthState auth)
        {
            Assert.True(auth.IsEnabled);
            Assert.Equal(_fixture.Auth.Revision, auth.Revision);
            Assert.Equal(["alice", "root"], auth.Users);
            Assert.Equal(_fixture.Auth.PermissionsOf("reader"), auth.PermissionsOf("reader"));
            Assert.Null(auth.CheckRead(new AuthIdentity { User = "alice", AuthRevision = auth.Revision }, Bytes("k"), Bytes("")));
        }
    }

    [Fact]
    public void A_password_change_is_ignored_for_a_user_created_with_NoPassword()
    {
        _fixture.Do(new AuthUserAddRequest { Name = "a", HashedPassword = "aGFzaA==" });
        _fixture.Do(new AuthUserAddRequest { Name = "b", HashedPassword = "aGFzaA==", Options = new UserAddOptions { NoPassword = true } });
        _fixture.Do(new AuthUserChangePasswordRequest { Name = "a", HashedPassword = "bmV3" });
        _fixture.Do(new AuthUserChangePasswordRequest { Name = "b", HashedPassword = "bmV3" });
        Assert.Equal(["new", ""], new[] { "a", "b" }.Select(name => _fixture.Auth.FindUser(name)!.PasswordHash.ToStringUtf8()));
    }

    private static AuthRoleGrantPermissionRequest Grant(string role, string key, string end) =>
        new() { Name = role, Perm = new Permission { Key = Bytes(key), RangeEnd = Bytes(end) } };

    private void AddRoleAndUser()
    {
        _fixture.Do(new AuthRoleAddRequest { Name = "reader" });
        _fixture.Do(Grant("reader", "k", "l"));
        _fixture.AddUser("alice", "reader");
    }
}
