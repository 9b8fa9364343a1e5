// SPDX-License-Identifier: Apache-2.0

namespace Raft.ObjectStores;

/// <summary>The faults that <see cref="StoreFaultProxy"/> can inject. Error responses use the S3 format.</summary>
public enum StoreFault
{
    /// <summary>Responds with 503 SlowDown.</summary>
    Unavailable,

    /// <summary>Closes the connection without forwarding the request.</summary>
    ConnectionReset,

    /// <summary>Holds the request until the client disconnects or the proxy is healed.</summary>
    Silence,

    AccessDenied,
    BucketMissing,
    ClockSkew,

    /// <summary>Responds as Cloudflare R2 does for an object under a bucket lock.</summary>
    BucketLock,

    /// <summary>Rejects uploads with 507. Reads and deletions succeed.</summary>
    Full,

    /// <summary>Forwards half of an upload and closes both connections.</summary>
    TruncatedUpload,

    /// <summary>Flips a bit in the middle of an upload.</summary>
    CorruptedUpload,

    /// <summary>Forwards the request and closes the connection instead of responding.</summary>
    LostResponse,

    /// <summary>Closes the connection after half of the response to a GET request.</summary>
    TruncatedDownload,

    /// <summary>Stalls after half of the response to a GET request.</summary>
    StalledDownload,

    /// <summary>Flips a bit in the middle of the response to a GET request.</summary>
    CorruptedDownload,

    /// <summary>Removes the Range header from a GET request.</summary>
    IgnoredRange,

    /// <summary>Replaces the ETag and the timestamp in the response with values that cannot be parsed.</summary>
    MalformedHeaders,
}
