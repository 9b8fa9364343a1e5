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
                .AddSingleton<ILeaderElectorFactory, LeaseElectorFactory>()
                .AddHostedService<LeaseRelease>();
        }

        var leadership = new Leadership();
        leadership.Acquire();
        return services.AddSingleton(leadership);
    }

    /// <summary>Caches the entities and reconciles each of them periodically.</summary>
    public static IOperatorBuilder AddEntityCache<T>(this IOperatorBuilder builder, TimeSpan resyncPeriod)
        where T : IKubernetesObject<V1ObjectMeta>
    {
        builder.Services
            .AddSingleton<CacheMetrics>()
            .AddSingleton<Expectations>()
            .AddSingleton<CacheService>()
            .AddHostedService(provider => provider.GetRequiredService<CacheService>())
            .AddSingleton(new ResyncPeriod(resyncPeriod))
            .AddHostedService<DeletionNotifier<T>>()
            .AddSingleton<EntityTriggers<T>>()
            .AddHostedService(provider => provider.GetRequiredService<EntityTriggers<T>>());
        return builder.AddInformer<T>(new ObjectScope(builder.Settings.Namespace), entity => entity.Metadata.Name);
    }

    /// <summary>
    /// Caches objects that carry the given label, whose value names the owning entity in the same namespace. Any change to such an object
    /// triggers a reconciliation of its owner.
    /// </summary>
    /// <param name="metadataOnly">Whether to cache only the metadata.</param>
    /// <param name="trim">Removes unused fields from an object before it is cached.</param>
    /// <param name="fallbackVersions">API versions to try, newest first, if the server does not serve the type's own version.</param>
    public static IOperatorBuilder AddOwnedCache<T>(
        this IOperatorBuilder builder, string label, bool metadataOnly = false, Action<T>? trim = null, params string[] fallbackVersions)
        where T : IKubernetesObject<V1ObjectMeta> => builder.AddInformer<T>(
            new ObjectScope(builder.Settings.Namespace, label, metadataOnly, fallbackVersions), owned => owned.GetLabel(label), trim);

    private static IOperatorBuilder AddInformer<T>(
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
