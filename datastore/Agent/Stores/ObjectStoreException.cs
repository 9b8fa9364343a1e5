// SPDX-License-Identifier: Apache-2.0

namespace Raft.Agent.Stores;

/// <summary>A failure of an object store or of the encryption of its objects. The message never contains credentials.</summary>
internal sealed class ObjectStoreException(StoreFailure reason, string message, Exception? innerException = null)
    : Exception(message, innerException)
{
    public StoreFailure Reason => reason;
}

internal enum StoreFailure
{
    /// <summary>
    /// The store is unreachable, unresponsive or overloaded, or data was corrupted in transit. Only this failure is retried.
    /// </summary>
    Unavailable,

    AccessDenied,

    /// <summary>The bucket, the container or the directory of the volume does not exist.</summary>
    BucketMissing,

    ClockSkew,

    /// <summary>The store has no space left, or a quota is exhausted.</summary>
    Full,

    /// <summary>A setting, an object name or a mounted file is invalid, or the certificate of the store is not trusted.</summary>
    InvalidSettings,

    ObjectMissing,

    /// <summary>The object is in an archive tier, such as Glacier, and cannot be read until it has been retrieved.</summary>
    ColdStorage,

    /// <summary>An encrypted object was modified, truncated or renamed.</summary>
    Damaged,

    /// <summary>The key that an object requires is not in the key ring, or the file of the current key does not exist.</summary>
    KeyMissing,

    /// <summary>A later version of the agent has encrypted the object in a format that this version cannot read.</summary>
    VersionTooNew,
}
