// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using Raft.Protocol.V1;

namespace Raft.KeyValue.Auth;

/// <summary>The names of the users who have each role. Users can have the root role even if it has not been created. Immutable.</summary>
internal sealed class RoleHolders
{
    private static readonly ImmutableSortedSet<string> Nobody = ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    private readonly ImmutableSortedDictionary<string, ImmutableSortedSet<string>> _users;

    private RoleHolders(ImmutableSortedDictionary<string, ImmutableSortedSet<string>> users) => _users = users;

    public ImmutableSortedSet<string> this[string role] => _users.GetValueOrDefault(role, Nobody);

    public static RoleHolders Of(IEnumerable<UserRecord> users)
    {
        var grants = users.SelectMany(static user => user.Roles.Select(role => (Role: role, User: user.Name)));
        var byRole = grants.GroupBy(static grant => grant.Role, static grant => grant.User);
        return new(byRole.ToImmutableSortedDictionary(static group => group.Key, Nobody.Union, StringComparer.Ordinal));
    }

    public RoleHolders With(string role, string user) => new(_users.SetItem(role, this[role].Add(user)));

    public RoleHolders Without(string role, string user)
    {
        var remaining = this[role].Remove(user);
        return remaining.IsEmpty ? Without(role) : new(_users.SetItem(role, remaining));
    }

    public RoleHolders Without(string role) => new(_users.Remove(role));
}
