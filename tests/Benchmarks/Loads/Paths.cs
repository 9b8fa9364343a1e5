// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Http2;

namespace Raft.Benchmarks.Loads;

/// <summary>The HTTP/2 paths of etcd's methods.</summary>
internal static class Paths
{
    public static byte[] Put { get; } = LoadCall.PathOf("KV", "Put");

    public static byte[] Range { get; } = LoadCall.PathOf("KV", "Range");

    public static byte[] Txn { get; } = LoadCall.PathOf("KV", "Txn");

    public static byte[] Watch { get; } = LoadCall.PathOf("Watch", "Watch");

    public static byte[] LeaseGrant { get; } = LoadCall.PathOf("Lease", "LeaseGrant");

    public static byte[] LeaseRevoke { get; } = LoadCall.PathOf("Lease", "LeaseRevoke");

    public static byte[] LeaseKeepAlive { get; } = LoadCall.PathOf("Lease", "LeaseKeepAlive");

    public static byte[] Lock { get; } = LoadCall.Pinned("/v3lockpb.Lock/Lock");

    public static byte[] Unlock { get; } = LoadCall.Pinned("/v3lockpb.Lock/Unlock");
}
