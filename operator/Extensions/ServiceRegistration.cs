// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using KubeOps.Abstractions.Builder;
using KubeOps.Operator.LeaderElection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Extensions.LeaderElection;
using Raft.Operator.Extensions.Reconciliation;

namespace Raft.Operator.Extensions;

internal static class ServiceRegistration
{
    /// <summary>Registers leader election. Call this before <c>AddKubernetesOperator</c>.</summary>
    /// <param name="identity">The lease, or null if this is the only replica.</param>
    public static IServiceCollection AddLeadership(this IServiceCollection services, LeaseIdentity? identity)
    {
        if (identity is not null)
        {
            return services
                .AddSingleton(identity)
                .AddSingleton<Leadership>()
                .AddSingleton<InstallationLock>()
                .AddSingleton<ILeaderElectorFactory, LeaseElectorFactory>()
                .AddHostedService<LeaseRelease>();
        }

        var leadership = new Leadership();
        leadership.Acquire();
        return services.AddSingleton(leadership);
    }

    /// <summary>Registers the services that all caches share.</summary>
    public static IOperatorBuilder AddCaches(this IOperatorBuilder builder, TimeSpan resyncPeriod)
    {
        builder.Services
            .AddSingleton<CacheMetrics>()
            .AddSingleton<Recoveries>()
            .AddSingleton<Watchdog>()
            .AddSingleton<Expectations>()
            .AddSingleton<CacheService>()
            .AddHostedService(provider => provider.GetRequiredService<CacheService>())
            .AddSingleton(new ResyncPeriod(resyncPeriod));
        return builder;
    }

    /// <summary>Caches the entities and reconciles each of them periodically.</summary>
    /// <param name="groupBy">Returns the name under which the cache lists an entity. By default, this is its own name.</param>
    public static IOperatorBuilder AddEntityCache<T>(this IOperatorBuilder builder, Func<T, string?>? groupBy = null)
        where T : IKubernetesObject<V1ObjectMeta>
    {
        builder.Services
            .AddHostedService<DeletionNotifier<T>>()
            .AddSingleton<EntityTriggers<T>>()
            .AddHostedService(provider => provider.GetRequiredService<EntityTriggers<T>>());
        return builder.AddInformer(new ObjectScope(builder.Settings.Namespace), groupBy ?? (entity => entity.Metadata.Name));
    }

    /// <summary>
    /// Caches objects that carry the given label, whose value names the owning entity in the same namespace. Any change to such an object
    /// triggers a reconciliation of its owner.
    /// </summary>
    /// <param name="metadataOnly">Whether to cache only the metadata.</param>
    /// <param name="trim">Removes unused fields from an object before it is cached.</param>
    /// <param name="fallbackVersions">API versions to try, newest first, if the server does not serve the type's own version.</param>
    public static IOperatorBuilder AddOwnedCache<TOwner, T>(
        this IOperatorBuilder builder, string label, bool metadataOnly = false, Action<T>? trim = null, params string[] fallbackVersions)
        where T : IKubernetesObject<V1ObjectMeta>
    {
        builder.Services.AddSingleton(provider => new OwnedCache<TOwner>(provider.GetRequiredService<Informer<T>>()));
        return builder.AddInformer(
            new ObjectScope(builder.Settings.Namespace, label, metadataOnly, fallbackVersions), owned => owned.GetLabel(label), trim);
    }

    /// <summary>Caches objects without triggering reconciliations.</summary>
    public static IOperatorBuilder AddInformer<T>(
        this IOperatorBuilder builder, ObjectScope scope, Func<T, string?> getOwner, Action<T>? trim = null)
        where T : IKubernetesObject<V1ObjectMeta>
    {
        builder.Services
            .AddSingleton(provider => new Informer<T>(
                new ObjectSource<T>(provider.GetRequiredService<IKubernetes>(), scope) { Trim = trim },
                getOwner,
                provider.GetRequiredService<TimeProvider>(),
                provider.GetRequiredService<CacheMetrics>(),
                provider.GetRequiredService<ILogger<Informer<T>>>()))
            .AddSingleton<IInformer>(provider => provider.GetRequiredService<Informer<T>>());
        return builder;
    }
}
