// SPDX-License-Identifier: Apache-2.0

using KubeOps.Abstractions.Builder;

namespace Raft.Operator.Host;

/// <summary>Logs whether the operator runs on KubeOps or on its substitute, because the name of an image does not show it.</summary>
internal sealed class KubeOpsVariantLog(ILogger<KubeOpsVariantLog> logger) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken)
    {
        var assembly = typeof(IOperatorBuilder).Assembly.GetName();
        var variant = assembly.Name == "Raft.Operator.KubeOps" ? "the KubeOps substitute" : $"KubeOps {assembly.Version?.ToString(3)}";
        logger.LogInformation("Running on {Variant}", variant);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
