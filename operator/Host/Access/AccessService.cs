// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Effects.Access;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Host.Controllers;
using Raft.Operator.Planning.Access;

namespace Raft.Operator.Host.Access;

/// <summary>Runs the <see cref="AccessReconciler"/> for a cluster after each change, and every minute for renewals and drift.</summary>
/// <remarks>
/// The users and roles of a cluster depend on each other, so they are reconciled together instead of by one controller each.
/// </remarks>
internal sealed class AccessService(IServiceProvider services, Informer<V1Secret> secrets, AccessReconciler reconciler)
    : ClusterLoopService<ConfirmedPasswords>(services, TimeSpan.FromMinutes(1))
{
    private readonly Informer<RaftUser> _users = Watch<RaftUser>(services, user => user.Spec.ClusterRef.Name);
    private readonly Informer<RaftRole> _roles = Watch<RaftRole>(services, role => role.Spec.ClusterRef.Name);

    protected override IInformer[] Informers => [_users, _roles];

    protected override IInformer[] Dependencies => [secrets];

    protected override ClusterWork? FindWork(ObjectKey key, RaftCluster? cluster, ConfirmedPasswords state) =>
        new AccessScope(cluster, ListLive(_users, key), ListLive(_roles, key)) is { HasWork: true } scope
            ? new(stop => reconciler.RunAsync(key, scope, state, stop))
            : null;
}
