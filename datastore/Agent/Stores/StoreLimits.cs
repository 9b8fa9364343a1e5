// SPDX-License-Identifier: Apache-2.0

namespace Raft.Agent.Stores;

internal sealed record StoreLimits
{
    /// <summary>How long one request is retried. With the defaults, a probe reports an unresponsive store within one minute.</summary>
    public TimeSpan RetryPeriod { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// How long a request may go without transferring data. A slow transfer does not time out as long as it makes progress.
    /// </summary>
    public TimeSpan SilenceTimeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>
    /// The size of an upload part, in bytes. An upload buffers two parts. S3 requires at least 5 MiB, and Google Cloud Storage a multiple
    /// of 256 KiB.
    /// </summary>
    public int PartBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>Maximum number of entries in one page of a listing.</summary>
    public int PageSize { get; init; } = 1000;
}
