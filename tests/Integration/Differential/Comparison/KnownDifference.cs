// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;

namespace Raft.Differential.Tests.Comparison;

/// <summary>A known and accepted difference from etcd. <c>docs/reference/compatibility.md</c> describes each difference by name.</summary>
/// <param name="Covers">
/// Whether the difference explains the results that etcd and this server returned for a request. The predicate must return false
/// if the results differ in any other way.
/// </param>
internal sealed record KnownDifference(string Name, Func<IMessage, RpcResult, RpcResult, bool> Covers)
{
    public const string MalformedMetadata = "Malformed metadata";
    public const string NegativeStartRevisions = "Negative start revisions";
    public const string RenewalPermissions = "Permission to renew a lease";

    private const int SecondsMax = 3;
    private const string NoUser = "etcdserver: user name is empty";
    private const string NoSuchToken = "etcdserver: invalid auth token";
    private const string PermissionDenied = "etcdserver: permission denied";
    private const string DuplicateKey = "etcdserver: duplicate key given in txn request";
    private const string BareAuthPrefix = "auth: ";

    public static IReadOnlyList<KnownDifference> All { get; } =
    [
        new(
            "Remaining time to live", (_, etcd, raft) =>
                etcd.Message is LeaseTimeToLiveResponse one && raft.Message is LeaseTimeToLiveResponse other
            && one.TTL > 0 && other.TTL > 0 && Math.Abs(one.TTL - other.TTL) <= SecondsMax
            && one.Equals(new LeaseTimeToLiveResponse(other) { TTL = one.TTL })),
        new("Messages of size errors", (_, etcd, raft) => etcd.Code == StatusCode.ResourceExhausted && raft.Code == etcd.Code
            && etcd.Detail.StartsWith("grpc: received message larger than max", StringComparison.Ordinal)
            && raft.Detail == "Received message exceeds the maximum configured message size."),
        new("Hashes of compacted revisions", (request, etcd, raft) => request is HashKVRequest && etcd.Message is HashKVResponse
            && raft.Detail == "etcdserver: mvcc: required revision has been compacted"),
        new(RenewalPermissions, (request, etcd, raft) => request is LeaseKeepAliveRequest && IsDenied(etcd) && raft.Message is not null),
        new("Permission for the status", (request, etcd, raft) => request is StatusRequest && IsDenied(etcd) && raft.Message is not null),
        new("Errors of the Maintenance service", (_, etcd, raft) => etcd.Code == StatusCode.Unknown
            && etcd.Detail.StartsWith(BareAuthPrefix, StringComparison.Ordinal)
            && raft.Detail == $"etcdserver: {etcd.Detail[BareAuthPrefix.Length..]}"),
        new("Order of checks", (request, etcd, raft) => request is TxnRequest
            && etcd.Detail == DuplicateKey && IsDenied(raft)),
        new(
            "Downgrades", (request, etcd, raft) =>
                request is DowngradeRequest { Action: not DowngradeRequest.Types.DowngradeAction.Validate }
            && etcd.Code == StatusCode.Unavailable && etcd.Detail == "etcdserver: request timed out" && raft.Message is DowngradeResponse),
    ];

    /// <summary>The names of known differences that only occur in scenarios.</summary>
    public static IReadOnlyList<string> InScenarios { get; } = [MalformedMetadata, NegativeStartRevisions];

    /// <summary>The name of the known difference that explains two results, or null.</summary>
    public static string? Find(IMessage request, RpcResult etcd, RpcResult raft) =>
        All.FirstOrDefault(difference => difference.Covers(request, etcd, raft))?.Name;

    private static bool IsDenied(RpcResult result) => result.Detail is NoUser or NoSuchToken or PermissionDenied;
}
