// SPDX-License-Identifier: Apache-2.0

using k8s;
using KubeOps.Abstractions.Builder;
using KubeOps.Abstractions.Events;
using KubeOps.KubernetesClient;
using KubeOps.Operator.Events;
using KubeOps.Operator.LeaderElection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace KubeOps.Operator;

public static class ServiceCollectionExtensions
{
    public static IOperatorBuilder AddKubernetesOperator(this IServiceCollection services, Action<OperatorSettingsBuilder>? configure = null)
    {
        var settingsBuilder = new OperatorSettingsBuilder();
        configure?.Invoke(settingsBuilder);
        var settings = settingsBuilder.Build();
        services.AddSingleton(settings);
        services.TryAddSingleton(TimeProvider.System);
        services.TryAddSingleton(_ => KubernetesClientConfiguration.BuildDefaultConfig());
        services.TryAddSingleton<IKubernetes>(provider => new Kubernetes(provider.GetRequiredService<KubernetesClientConfiguration>()));
        services.TryAddSingleton<KubernetesClient.KubernetesClient>();
        services.TryAddSingleton<IKubernetesClient>(provider => provider.GetRequiredService<KubernetesClient.KubernetesClient>());
        services.TryAddSingleton<ILeaderElectorFactory, KubernetesLeaderElectorFactory>();
        services.AddSingleton<LeaderElectionLoop>();
        services.AddSingleton<EventRecorder>();
        services.AddSingleton<EventPublisher>(provider => provider.GetRequiredService<EventRecorder>().PublishAsync);
        services.AddHostedService<OperatorService>();
        return new OperatorBuilder(services, settings);
    }
}
