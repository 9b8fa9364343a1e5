// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Access;
using static Raft.Operator.Planning.Access.AccessStep;

namespace Raft.Operator.Planning.Tests;

/// <summary>Applies the users of a source to a model of its members, and then those of its promoted standby.</summary>
public sealed class CopiedAccessTests
{
    private const string Self = "standby-client-tls.west";

    private readonly AccessState _actual = new(false, [], []);

    private static RaftUser[] Declared => [User("app-standby", "app"), User("pw-standby", "pw", RaftUserSpec.Password)];

    [Theory]
    [InlineData("sample-client-tls.east")]
    [InlineData("a name from a company CA")]
    public void A_promotion_replaces_the_declared_users_keeps_the_others_and_removes_the_operator_wherever_it_is_interrupted(string earlier)
    {
        for (var (steps, isComplete) = (0, false); !isComplete; steps++)
        {
            CopySource(earlier);

            isComplete = Apply(Promoted("b"), Declared, [], Self, steps);
            Apply(Promoted("b"), Declared, [], Self);

            Assert.Equal(["app:manual", "other:other"], CopiedAccess.ListUsers(_actual));
            Assert.Equal(["readers"], CopiedAccess.ListRoles(_actual));
            Assert.Equal(
                ["app", "app:manual", "other:other", "pw", "root", Self],
                _actual.Users.Keys.Where(user => !user.StartsWith("raft.io:", StringComparison.Ordinal)).Order(StringComparer.Ordinal));
            Assert.Equal(["other/", "shared/"], ListPrefixes("other:other"));
            Assert.Equal(["pw-standby/"], ListPrefixes("pw"));
        }
    }

    [Fact]
    public void After_the_handover_a_deleted_RaftUser_loses_its_access_even_if_the_status_is_lost_or_the_ID_changes()
    {
        CopySource("sample-client-tls.east");
        Apply(Promoted("b"), Declared, [], Self);
        var recovered = Promoted("c");
        recovered.Status.Access = new() { AuthEnabled = true };

        Apply(recovered, Declared[..1], [], Self);
        Apply(Promoted("c"), [], [], Self);

        Assert.Empty(_actual.Users.Keys.Intersect(["app", "pw"]));
        Assert.Equal(["app:manual", "other:other"], CopiedAccess.ListUsers(_actual));
    }

    [Fact]
    public void A_later_declaration_replaces_a_copy_and_a_further_promotion_keeps_the_users_again()
    {
        CopySource("sample-client-tls.east");
        Apply(Promoted("b"), Declared, [], Self);

        Apply(Promoted("b"), [.. Declared, User("later", "other")], [Readers()], Self);
        Assert.Equal(["app:manual"], CopiedAccess.ListUsers(_actual));
        Assert.Empty(CopiedAccess.ListRoles(_actual));

        Apply(Promoted("d"), [], [], "sample-client-tls.east");
        Assert.Equal(["app", "app:manual", "other", "pw"], CopiedAccess.ListUsers(_actual));
        Assert.DoesNotContain(Self, _actual.Users.Keys);
    }

    [Theory]
    [InlineData("app/", PermissionSpec.ReadWrite, false)]
    [InlineData("", PermissionSpec.ReadWrite, false)]
    [InlineData("app/", PermissionSpec.Read, true)]
    [InlineData("app/public/", PermissionSpec.ReadWrite, true)]
    public void A_copy_exceeds_a_declaration_that_lacks_one_of_its_rights(string prefix, string access, bool exceeds)
    {
        Apply(Cluster("a"), [User("app", "app")], [], "sample-client-tls.east");
        var user = User("app-standby", "app");
        user.Spec.Permissions = [new() { Prefix = prefix, Access = access }];

        var desired = new DeclaredAccess(Cluster("b"), [user], [], Self).State;

        Assert.Equal(exceeds, CopiedAccess.ExceedsDeclaration("app", desired, _actual));
    }

    private static V1ObjectMeta Named(string name) => new() { Name = name, Uid = name };

    private static RaftCluster Cluster(string id) =>
        new() { Metadata = Named(id), Spec = { Auth = new() { Enabled = true } }, Status = new() { ClusterId = id } };

    private static RaftCluster Promoted(string id)
    {
        var cluster = Cluster(id);
        cluster.Status.Standby = new() { Phase = StandbyPhases.Promoted };
        return cluster;
    }

    private static RaftUser User(string resource, string? name = null, string? authentication = null) => new()
    {
        Metadata = Named(resource),
        Spec = { Name = name, Authentication = authentication, Permissions = [new() { Prefix = $"{resource}/", Access = "ReadWrite" }] },
    };

    private static RaftRole Readers() =>
        new() { Metadata = Named("readers"), Spec = { Permissions = [new() { Prefix = "shared/", Access = "Read" }] } };

    private IEnumerable<string> ListPrefixes(string user) => _actual.Users[user].SelectMany(role => _actual.Roles[role])
        .Select(keys => System.Text.Encoding.UTF8.GetString(Convert.FromHexString(keys.Key))).Order();

    private void CopySource(string self)
    {
        _actual.Users.Clear();
        _actual.Roles.Clear();
        var other = User("other");
        other.Spec.Roles = ["readers"];
        Apply(Cluster("a"), [User("app"), User("pw", authentication: RaftUserSpec.Password), other], [Readers()], self);
        Execute(new AddUser("app:manual"));
    }

    /// <returns>False if the operator has stopped early.</returns>
    private bool Apply(RaftCluster cluster, RaftUser[] users, RaftRole[] roles, string self, int stepsMax = 500)
    {
        var desired = new DeclaredAccess(cluster, users, roles, self).State;
        var steps = AccessPlanner.Plan(CopiedAccess.Protect(cluster, desired, _actual), _actual, self, []);
        do
        {
            steps.Take(stepsMax).ToList().ForEach(Execute);
            stepsMax -= steps.Count;
            steps = CopiedAccess.Plan(cluster, desired, _actual, self);
        }
        while (stepsMax >= 0 && steps.Count > 0);
        return stepsMax >= 0;
    }

    /// <summary>Fails where the members would reject the step.</summary>
    private void Execute(AccessStep step)
    {
        var (users, roles) = (_actual.Users, _actual.Roles);
        switch (step)
        {
            case AddUser(var user): users.Add(user, []); break;
            case DeleteUser(var user): Assert.True(users.Remove(user)); break;
            case AddRole(var role): roles.Add(role, []); break;
            case GrantKeys(var role, var keys): roles[role] = [.. roles[role], keys]; break;
            case GrantRole(var user, var role):
                Assert.True(role == AccessPlanner.Root || roles.ContainsKey(role));
                users[user] = [.. users[user].Union([role])];
                break;
            case RevokeRole(var user, var role):
                Assert.Contains(role, users[user]);
                users[user] = [.. users[user].Except([role])];
                break;
            case DeleteRole(var role):
                Assert.True(roles.Remove(role));
                users.Keys.ToList().ForEach(user => users[user] = [.. users[user].Except([role])]);
                break;
            default: Assert.IsType<SetAuthentication>(step); break;
        }
    }
}
