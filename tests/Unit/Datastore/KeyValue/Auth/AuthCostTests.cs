// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Auth;
using Raft.KeyValue.Layout;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.KeyValue.Tests.TestCommands;
using Kind = Raft.Protocol.Etcd.Permission.Types.Type;

namespace Raft.KeyValue.Tests.Auth;

/// <summary>A change to a user or a role costs little more than writing its record. The tests count allocated bytes.</summary>
public sealed class AuthCostTests
{
    private const int Many = 1_000;

    private readonly AuthFixture _fixture = AuthFixture.Enabled();

    [Fact]
    public void A_change_to_a_role_copies_no_other_permission()
    {
        AddUserWithManyPermissions();

        var bytes = GetAllocatedBytes(() =>
        {
            _fixture.Grant("alice", Kind.Read, "0500/new");
            _fixture.Do(new AuthRoleRevokePermissionRequest { Role = "alice", Key = Bytes("0500/new") });
        });

        // The copies of the lists and of the record take 31 bytes for each permission and change. Clones add 44.
        Assert.InRange(bytes, 1, 2 * Many * 40);
    }

    [Fact]
    public void The_permissions_of_an_administrator_are_not_merged()
    {
        AddUserWithManyPermissions();
        _fixture.Do(new AuthUserGrantRoleRequest { User = "alice", Role = AuthState.Root });

        var bytes = GetAllocatedBytes(() =>
        {
            _fixture.Do(new AuthUserChangePasswordRequest { Name = "alice" });
            Assert.Null(_fixture.Auth.CheckWrite(_fixture.As("alice"), Bytes("key"), ByteString.Empty));
        });

        Assert.InRange(bytes, 1, Many * 20);
    }

    [Fact]
    public void A_grant_does_not_sort_the_other_roles_of_its_user()
    {
        string[] roles = [.. Enumerable.Range(0, Many).Select(static i => $"{i:d4}")];
        foreach (var role in roles)
            _fixture.Do(new AuthRoleAddRequest { Name = role });
        _fixture.AddUser("alice", roles);

        var bytes = GetAllocatedBytes(() =>
        {
            _fixture.Do(new AuthUserRevokeRoleRequest { Name = "alice", Role = "0500" });
            _fixture.Do(new AuthUserGrantRoleRequest { User = "alice", Role = "0500" });
        });

        // The copies of the list and of the record take 28 bytes for each role and change. A sort adds 10.
        Assert.InRange(bytes, 1, 2 * Many * 33);
        Assert.Equal(roles, _fixture.Auth.FindUser("alice")!.Roles);
    }

    /// <summary>The test edits a record behind the store's back, which only a scan of all users would notice.</summary>
    [Fact]
    public void A_change_to_a_role_visits_only_the_users_of_that_role()
    {
        _fixture.AddUserWith("alice");
        _fixture.AddUser("bystander");
        var bystander = _fixture.Auth.FindUser("bystander")!;
        bystander.Roles.Add("alice");

        _fixture.Grant("alice", Kind.Read, "key");
        _fixture.Do(new AuthRoleDeleteRequest { Role = "alice" });

        Assert.Empty(_fixture.Auth.FindUser("alice")!.Roles);
        Assert.Same(bystander, _fixture.Auth.FindUser("bystander"));
        Assert.Equal(new KeyValueStore(_fixture.Store.Disk).Auth.Size, _fixture.Auth.Size);
    }

    /// <summary>Members of different releases must store the same bytes, and reach their limits at the same command.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void After_any_changes_the_records_and_sizes_are_those_that_a_restarted_member_computes(int seed)
    {
        var random = new Random(seed);
        string[] roles = [AuthState.Root, "a", "ü", new('r', 200)];
        string[] keys = ["a", "b", "c", new('b', 200)];
        string[] ends = ["", "\0", "d"];
        var store = new TestStore();
        for (var step = 0; step < 1_000; step++)
        {
            var (user, role) = ($"user{random.Next(3)}", Pick(roles));
            var permission = new Permission { Key = Bytes(Pick(keys)), RangeEnd = Bytes(Pick(ends)), PermType = (Kind)random.Next(3) };
            store.GetError(random.Next(20) switch
            {
                0 => new AuthUserDeleteRequest { Name = user },
                1 => new AuthRoleDeleteRequest { Role = role },
                < 4 => new AuthUserAddRequest { Name = user },
                < 6 => new AuthRoleAddRequest { Name = role },
                < 8 => new AuthUserRevokeRoleRequest { Name = user, Role = role },
                < 11 => new AuthUserGrantRoleRequest { User = user, Role = role },
                < 14 => new AuthRoleRevokePermissionRequest { Role = role, Key = permission.Key, RangeEnd = permission.RangeEnd },
                _ => new AuthRoleGrantPermissionRequest { Name = role, Perm = permission },
            });

            var auth = store.Store.Auth;
            var expected = auth.PermissionsOf(role) is { } all ? new RoleRecord { Name = role, Permissions = { all } } : null;
            Assert.Equal(expected?.ToByteArray(), store.Disk.Get(KeyLayout.RoleKey(role)));
            Assert.Equal(new KeyValueStore(store.Disk).Auth.Size, auth.Size);
        }

        string Pick(string[] choices) => choices[random.Next(choices.Length)];
    }

    private static long GetAllocatedBytes(Action action)
    {
        action(); // initializes the types
        var before = GC.GetAllocatedBytesForCurrentThread();
        action();
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }

    private void AddUserWithManyPermissions() =>
        _fixture.AddUserWith("alice", [.. Enumerable.Range(0, Many).Select(static i => (Kind.Read, $"{i:d4}", ""))]);
}
