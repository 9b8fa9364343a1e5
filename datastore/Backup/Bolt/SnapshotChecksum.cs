// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using Google.Protobuf;
using Raft.Protocol.Etcd;

namespace Raft.Backup.Bolt;

/// <summary>The end of a snapshot. As in etcd, it is a separate chunk that <c>remaining_bytes</c> does not count.</summary>
public sealed class SnapshotChecksum : IDisposable
{
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);

    public void Add(SnapshotResponse chunk) => _hash.AppendData(chunk.Blob.Span);

    public SnapshotResponse Complete() => new() { Blob = ByteString.CopyFrom(_hash.GetHashAndReset()) };

    public void Dispose() => _hash.Dispose();
}
