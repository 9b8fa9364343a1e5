// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Host;
using Raft.Operator.Host.Generation;
using Raft.Operator.Host.Options;

ResourceJson.AllowDeepNesting();
return await CommandLine.RunAsync(
    args,
    async (options, cancellationToken) =>
    {
        await using var application = OperatorHost.Build(options);
        // The trimmer affects the whole process, so it is not part of the host, which tests also run.
        using var trimmer = MemoryTrimmer.Start();
        await application.RunAsync(cancellationToken);
        return Environment.ExitCode;
    },
    GeneratedFiles.Write);
