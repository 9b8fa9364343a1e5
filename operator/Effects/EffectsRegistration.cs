// SPDX-License-Identifier: Apache-2.0

using Microsoft.Extensions.DependencyInjection;
using Raft.Operator.Effects.Agents;
using Raft.Operator.Effects.Backups;
using Raft.Operator.Effects.Certificates;
using Raft.Operator.Effects.Execution;
using Raft.Operator.Effects.Members;
using Raft.Operator.Effects.Observation;
using Raft.Operator.Effects.Status;

namespace Raft.Operator.Effects;

internal static class EffectsRegistration
{
    /// <summary>Registers this project's services. They require an <c>IKubernetesClient</c>.</summary>
    public static IServiceCollection AddClusterEffects(this IServiceCollection services) => services
        .AddSingleton(TimeProvider.System)
        .AddSingleton<SecretStore>()
        .AddSingleton<MemberClients>()
        .AddSingleton<LeaderWatches>()
        .AddSingleton<KubernetesFeatureReader>()
        .AddSingleton<LiveObjects>()
        .AddSingleton<CachedObjects>()
        .AddSingleton<IObjectReader>(provider => provider.GetRequiredService<CachedObjects>())
        .AddSingleton<BackupCaches>()
        .AddSingleton<AgentObserver>()
        .AddSingleton<AgentStatusReader>()
        .AddSingleton<AgentWriter>()
        .AddSingleton<NodeReader>()
        .AddSingleton<WarningReader>()
        .AddSingleton<PodTrial>()
        .AddSingleton<VolumeTrialReader>()
        .AddSingleton<CanaryHashes>()
        .AddSingleton<OutageReader>()
        .AddSingleton<CacheAudit>()
        .AddSingleton<MemberObserver>()
        .AddSingleton<VolumeLossReader>()
        .AddSingleton<LocalVolumeReader>()
        .AddSingleton<InPlaceReader>()
        .AddSingleton<RecoveryObserver>()
        .AddSingleton<SuccessionReader>()
        .AddSingleton<OwnedObjectReader>()
        .AddSingleton<DetailReader>()
        .AddSingleton<ObservationReader>()
        .AddSingleton<IClusterObserver, ClusterObserver>()
        .AddSingleton<IdentityRecorder>()
        .AddSingleton<IStatusWriter, StatusWriter>()
        .AddSingleton<ObjectWriter>()
        .AddSingleton<ObjectDeleter>()
        .AddSingleton<VolumeWriter>()
        .AddSingleton<BootstrapExecutor>()
        .AddSingleton<StandbyExecutor>()
        .AddSingleton<InPlaceExecutor>()
        .AddSingleton<UpgradeExecutor>()
        .AddSingleton<RecoveryExecutor>()
        .AddSingleton<CertificateIssuer>()
        .AddSingleton<MembershipExecutor>()
        .AddSingleton<IStepExecutor, StepExecutor>()
        .AddClusterStates();

    /// <summary>Also registers each service that is an <see cref="IClusterState"/> under that interface.</summary>
    private static IServiceCollection AddClusterStates(this IServiceCollection services)
    {
        var types = services.Select(static service => service.ServiceType).Where(typeof(IClusterState).IsAssignableFrom).ToList();
        foreach (var type in types)
            services.AddSingleton(provider => (IClusterState)provider.GetRequiredService(type));
        return services;
    }
}
