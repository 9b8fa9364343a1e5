// SPDX-License-Identifier: Apache-2.0

using k8s;
using KubeOps.Abstractions.Builder;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Raft.Operator.Effects;
using Raft.Operator.Host;
using Raft.Operator.Host.Options;

namespace Raft.OperatorComponents.Tests;

/// <summary>Tests how the host is composed. The controllers are not started, so no API server is needed.</summary>
public sealed class OperatorHostTests
{
    /// <summary>Checks the settings, because the substitute's queue cannot stall under any strategy.</summary>
    [Fact]
    public async Task Events_for_a_busy_cluster_are_requeued_instead_of_occupying_a_slot()
    {
        await using var application = Build();

        var settings = application.Services.GetRequiredService<OperatorSettings>().ParallelReconciliation;

        Assert.Equal(ParallelReconciliationConflictStrategy.RequeueAfterDelay, settings.ConflictStrategy);
        Assert.Equal(TimeSpan.FromMilliseconds(200), settings.RequeueDelay);
    }

    [Fact]
    public async Task The_KubeOps_variant_is_logged_at_startup()
    {
        await using var application = Build();
        using var log = new RecordedLog();
        application.Services.GetRequiredService<ILoggerFactory>().AddProvider(log);

        await application.Services.GetServices<IHostedService>().OfType<KubeOpsVariantLog>().Single()
            .StartAsync(TestContext.Current.CancellationToken);

        var isPublished = typeof(OperatorHost).Assembly.GetReferencedAssemblies().Any(static one => one.Name == "KubeOps.Operator");
        Assert.Matches(isPublished ? @"^Running on KubeOps \d+\.\d+\.\d+$" : "^Running on the KubeOps substitute$", log.Messages[^1]);
    }

    [Fact]
    public async Task Each_service_that_keeps_the_state_of_clusters_learns_of_their_deletion()
    {
        await using var application = Build();
        var types = typeof(IClusterState).Assembly.GetTypes().Where(static type => type.GetInterfaces().Contains(typeof(IClusterState)));

        var notified = application.Services.GetServices<IClusterState>().ToHashSet<object>();

        Assert.NotEmpty(notified);
        Assert.Equal(types.Select(application.Services.GetRequiredService).ToHashSet(), notified);
    }

    private static WebApplication Build() => OperatorHost.Build(
        new OperatorOptions(), static handlers => new Kubernetes(new() { Host = "http://127.0.0.1:1" }, handlers));

    private sealed class RecordedLog : ILoggerProvider, ILogger
    {
        public List<string> Messages { get; } = [];

        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Messages.Add(formatter(state, exception));

        public void Dispose() => Messages.Clear();
    }
}
