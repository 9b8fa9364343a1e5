// SPDX-License-Identifier: Apache-2.0

using Microsoft.Extensions.Hosting;

namespace Raft.Operator.Extensions.Caching;

/// <summary>Runs all informers, even on standby replicas, so that a newly elected leader starts with warm caches.</summary>
internal sealed class CacheService(IEnumerable<IInformer> informers) : BackgroundService
{
    private readonly IReadOnlyList<IInformer> _informers = [.. informers];

    /// <summary>Completes when the caches contain all existing objects.</summary>
    public Task Synchronized => Task.WhenAll(_informers.Select(informer => informer.Synchronized));

    /// <inheritdoc cref="IInformer.Problem"/>
    public string? Problem => _informers.Select(informer => informer.Problem).FirstOrDefault(problem => problem is not null);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await Task.WhenAll(_informers.Select(informer => Task.Run(() => informer.RunAsync(stoppingToken), stoppingToken)))
                .ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
        }
    }
}
