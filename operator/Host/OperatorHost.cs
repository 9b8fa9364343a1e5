// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using KubeOps.Abstractions.Builder;
using KubeOps.Operator;
using Raft.Metrics;
using Raft.Operator.Api;
using Raft.Operator.Effects;
using Raft.Operator.Effects.Agents;
using Raft.Operator.Effects.Certificates;
using Raft.Operator.Effects.Members;
using Raft.Operator.Effects.Observation;
using Raft.Operator.Extensions;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Extensions.Events;
using Raft.Operator.Extensions.LeaderElection;
using Raft.Operator.Extensions.Reconciliation;
using Raft.Operator.Host.Access;
using Raft.Operator.Host.Backups;
using Raft.Operator.Host.Controllers;
using Raft.Operator.Host.Endpoints;
using Raft.Operator.Host.Metrics;
using Raft.Operator.Host.Options;
using Raft.Operator.Host.Quotas;
using Raft.Operator.Planning;

namespace Raft.Operator.Host;

/// <summary>The composition root of the operator.</summary>
internal static class OperatorHost
{
    /// <summary>The name that the operator uses as its lease name, event source and field manager.</summary>
    public const string Name = "raft-operator";

    /// <param name="createClient">
    /// Creates the Kubernetes client with the given handlers. By default, the client uses the current kubeconfig or service account.
    /// </param>
    public static WebApplication Build(OperatorOptions options, Func<DelegatingHandler[], IKubernetes>? createClient = null)
    {
        // The other builders would read configuration files and variables that are meant for another program.
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore();
        builder.Services.AddRoutingCore();
        AddLogging(builder.Logging, options);
        // Replace [::], which requires IPv6, with "*", which lets Kestrel fall back to IPv4.
        builder.WebHost.UseUrls(options.Listen.ToString().Replace("[::]", "*", StringComparison.Ordinal));
        // Allow enough time to cancel running reconciliations and release the lease.
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = TimeSpan.FromSeconds(20));
        builder.Services.AddSingleton<MetricSet>();
        builder.Services.AddSingleton<ApiRequestCounter>();
        builder.Services.AddSingleton(provider => (createClient ?? CreateClient)([provider.GetRequiredService<ApiRequestCounter>()]));
        builder.Services.AddHostedService<KubeOpsVariantLog>();
        AddOperator(builder.Services, options);

        var application = builder.Build();
        application.MapHealth(
            application.Services.GetRequiredService<CacheService>(), application.Services.GetRequiredService<Watchdog>());
        // Register the cluster metrics now, because a standby replica never creates a controller.
        application.Services.GetRequiredService<ClusterMetrics>();
        application.MapMetrics(application.Services.GetRequiredService<MetricSet>());
        var triggers = application.Services.GetRequiredService<EntityTriggers<RaftCluster>>();
        application.Services.GetRequiredService<LeaderWatches>().Changed += cluster => triggers.Enqueue(cluster);
        application.Services.GetRequiredService<SuccessionReader>().Changed += triggers.OnChanged;
        application.Services.GetService<BackupTriggers>()?.Subscribe();
        return application;
    }

    /// <summary>
    /// Creates a client that detects an unreachable API server within seconds. With the default settings, connecting to a restarting node
    /// blocks for two minutes until the kernel times out, and a dead connection goes unnoticed for three minutes.
    /// </summary>
    private static Kubernetes CreateClient(DelegatingHandler[] handlers)
    {
        var configuration = KubernetesClientConfiguration.BuildDefaultConfig();
        configuration.FirstMessageHandlerSetup = handler =>
        {
            // This time includes the lookup of a name, which takes 5 s for each silent name server.
            var hasName = Uri.TryCreate(configuration.Host, UriKind.Absolute, out var url) && url.HostNameType == UriHostNameType.Dns;
            handler.ConnectTimeout = TimeSpan.FromSeconds(hasName ? 15 : 5);
            handler.ConnectCallback = Client.Connections.HostDialer.ConnectAsync;
            handler.KeepAlivePingDelay = TimeSpan.FromSeconds(15);
            handler.KeepAlivePingTimeout = TimeSpan.FromSeconds(10);
        };
        return new Kubernetes(configuration, handlers);
    }

    private static void AddOperator(IServiceCollection services, OperatorOptions options)
    {
        var lease = new LeaseIdentity(options.LeaseNamespace, Name, options.Identity, CoversAllNamespaces: options.Namespace is null);
        services.AddLeadership(options.LeaderElection ? lease : null);
        services.AddClusterEffects();
        services.AddSingleton<EventThrottle>();
        services.AddSingleton<ClusterEvents>();
        services.AddSingleton<VolumeGuard>();
        services.AddSingleton<StepHistories>();
        services.AddSingleton<RetryBackoff>();
        services.AddSingleton(provider => new ClusterMetrics(
            provider.GetRequiredService<MetricSet>(), () => provider.GetRequiredService<Leadership>().IsHeld,
            () => provider.GetService<InstallationLock>()?.Rival is not null));
        services.AddSingleton(options);
        services.AddSingleton<RolloutLimiter>();
        services.AddSingleton(new AgentSettings(options.AgentImage));
        var builder = services
            .AddKubernetesOperator(settings =>
            {
                settings.Name = Name;
                settings.Namespace = options.Namespace;
                settings.LeaderElectionType = options.LeaderElection ? LeaderElectionType.Single : LeaderElectionType.None;
                settings.ParallelReconciliation.MaxParallelReconciliations = options.Parallel;
                // By default, each event for a busy entity waits in one of the parallel slots, so one blocked cluster can occupy them all.
                settings.ParallelReconciliation.ConflictStrategy = ParallelReconciliationConflictStrategy.RequeueAfterDelay;
                settings.ParallelReconciliation.RequeueDelay = TimeSpan.FromMilliseconds(200);
                // Also reconcile on metadata changes: users can approve actions with annotations, which do not increment the generation.
                settings.ReconcileStrategy = ReconcileStrategy.ByResourceVersion;
                // VolumeGuard attaches the finalizer only while it is needed, and the finalizer detaches itself.
                settings.AutoAttachFinalizers = false;
                settings.AutoDetachFinalizers = false;
            })
            .AddController<RaftClusterController, RaftCluster>()
            .AddFinalizer<RaftClusterFinalizer, RaftCluster>(RaftClusterFinalizer.Identifier)
            .AddCaches(options.Resync)
            .AddEntityCache<RaftCluster>()
            .AddOwnedCache<RaftCluster, V1StatefulSet>(Labels.Cluster)
            .AddOwnedCache<RaftCluster, V1Pod>(Labels.Cluster, trim: PodReader.Trim)
            .AddOwnedCache<RaftCluster, V1PersistentVolumeClaim>(Labels.Cluster)
            .AddOwnedCache<RaftCluster, V1Service>(Labels.Cluster)
            .AddOwnedCache<RaftCluster, V1ServiceAccount>(Labels.Cluster)
            .AddOwnedCache<RaftCluster, V1Secret>(Labels.Cluster, metadataOnly: true, trim: SecretStore.Trim)
            .AddOwnedCache<RaftCluster, V1PodDisruptionBudget>(Labels.Cluster, fallbackVersions: "v1beta1");
        services.AddSingleton<AccessReconciler>().AddHostedService<AccessService>();
        services.AddSingleton<QuotaReconciler>().AddHostedService<QuotaService>();
        if (options.AgentImage is not null)
            builder.AddBackups();
    }

    private static void AddLogging(ILoggingBuilder logging, OperatorOptions options)
    {
        logging.ClearProviders();
        logging.SetMinimumLevel(options.LogLevel);
        // Show only warnings and errors from libraries; KubeOps logs several messages for each watch event.
        foreach (var category in (string[])["Microsoft", "KubeOps", "ZiggyCreatures"])
            logging.AddFilter(category, LogLevel.Warning);
        if (options.LogJson)
        {
            logging.AddJsonConsole(console =>
            {
                console.UseUtcTimestamp = true;
                console.TimestampFormat = "yyyy-MM-ddTHH:mm:ss.fffZ";
            });
        }
        else
        {
            logging.AddSimpleConsole(console =>
            {
                console.SingleLine = true;
                console.TimestampFormat = "HH:mm:ss.fff ";
            });
        }
    }
}
