// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Sockets;
using KubeOps.Abstractions.Builder;
using KubeOps.Operator;
using KubeOps.Operator.LeaderElection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Raft.Operator.KubeOps.Tests;

/// <summary>Tests leader election against an unreachable API server, as happens when the server's node restarts.</summary>
public sealed class ApiServerConnectionTests : IDisposable
{
    private readonly TcpListener _apiServer = new(IPAddress.Loopback, 0);
    private readonly string _kubeconfig = Path.GetTempFileName();

    public ApiServerConnectionTests()
    {
        _apiServer.Start();
        File.WriteAllText(
            _kubeconfig,
            $$$"""
            apiVersion: v1
            kind: Config
            current-context: test
            contexts: [{name: test, context: {cluster: test, user: test}}]
            clusters: [{name: test, cluster: {server: "https://{{{_apiServer.LocalEndpoint}}}", insecure-skip-tls-verify: true}}]
            users: [{name: test, user: {token: test}}]
            """);
        Environment.SetEnvironmentVariable("KUBECONFIG", _kubeconfig);
    }

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        Environment.SetEnvironmentVariable("KUBECONFIG", null);
        File.Delete(_kubeconfig);
        _apiServer.Dispose();
    }

    /// <summary>Regression test: the operator used to exit on a refused connection, and Kubernetes then delayed its restart.</summary>
    [Fact]
    public async Task Leader_election_continues_after_refused_connections()
    {
        _apiServer.Stop();
        var log = new WarningLog();
        var services = new ServiceCollection();
        services.AddLogging(logging => logging.AddProvider(log));
        services.AddKubernetesOperator(settings =>
        {
            settings.LeaderElectionType = LeaderElectionType.Single;
            settings.LeaderElectionRetryPeriod = TimeSpan.FromMilliseconds(100);
        });
        await using var provider = services.BuildServiceProvider();
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(Stop);

        var election = provider.GetRequiredService<LeaderElectionLoop>().RunAsync(_ => Task.CompletedTask, stopping.Token);
        await Task.WhenAny(log.SecondWarning, election).WaitAsync(TimeSpan.FromSeconds(60), Stop);

        Assert.False(election.IsCompleted);
        await stopping.CancelAsync();
        await Record.ExceptionAsync(() => election);
    }

    private sealed class WarningLog : ILoggerProvider, ILogger
    {
        private readonly TaskCompletionSource _second = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _warnings;

        public Task SecondWarning => _second.Task;

        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel == LogLevel.Warning;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (logLevel == LogLevel.Warning && Interlocked.Increment(ref _warnings) == 2)
                _second.TrySetResult();
        }

        public void Dispose()
        {
        }
    }
}
