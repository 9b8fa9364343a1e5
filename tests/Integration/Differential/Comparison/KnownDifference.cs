// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Differential.Tests.Comparison;

/// <summary>A known and accepted difference from etcd. <c>docs/reference/compatibility.md</c> describes each difference by name.</summary>
/// <param name="Covers">
/// Whether the difference explains the results that etcd and this server returned for a request. The predicate must return false
/// if the results differ in any other way.
/// </param>
internal sealed record KnownDifference(string Name, Func<IMessage, RpcResult, RpcResult, bool> Covers)
{
    public const string LearnerStreams = "Watches and renewals";
    public const string MalformedMetadata = "Malformed metadata";
    public const string NegativeStartRevisions = "Negative start revisions";
    public const string RenewalErrors = "Renewals with an old token";

    private const int SecondsMax = 3;
    private const string NoUser = "etcdserver: user name is empty";
    private const string NoSuchToken = "etcdserver: invalid auth token";
    private const string PermissionDenied = "etcdserver: permission denied";
    private const string DuplicateKey = "etcdserver: duplicate key given in txn request";
    private const string NoLease = "etcdserver: requested lease not found";
    private const string NoKey = "etcdserver: key not found";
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
        new(RenewalErrors, (request, etcd, raft) => request is LeaseKeepAliveRequest && etcd.Detail == NoSuchToken
            && (raft.Message is not null || raft.Detail == PermissionDenied)),
        new("Permission for the status", (request, etcd, raft) => request is StatusRequest && IsDenied(etcd) && raft.Message is not null),
        new("Permission for the status of authentication", (request, etcd, raft) => !EtcdRelease.IsAtLeast(3, 7)
            && request is AuthStatusRequest && etcd.Detail is NoUser or PermissionDenied && raft.Message is not null),
        new("Permissions of the root role", (request, etcd, raft) => EtcdRelease.IsAtLeast(3, 6)
            && request is AuthRoleGetRequest { Role: "root" }
            && etcd.Message is AuthRoleGetResponse one && raft.Message is AuthRoleGetResponse other && Equals(one.Header, other.Header)),
        new("Errors of the Maintenance service", (_, etcd, raft) => etcd.Code == StatusCode.Unknown
            && etcd.Detail.StartsWith(BareAuthPrefix, StringComparison.Ordinal)
            && raft.Detail == $"etcdserver: {etcd.Detail[BareAuthPrefix.Length..]}"),
        new("Order of checks", (request, etcd, raft) => request is TxnRequest
            && etcd.Detail == DuplicateKey && IsDenied(raft)),
        new("Order of errors in a write", (request, etcd, raft) => EtcdRelease.IsAtLeast(3, 6) && (etcd, raft) switch
        {
            ({ Code: StatusCode.OutOfRange }, { Detail: NoLease or NoKey }) => request is TxnRequest,
            ({ Detail: NoLease }, { Detail: NoKey }) => request is TxnRequest or PutRequest,
            _ => false,
        }),
        new(
            "Downgrades", (request, etcd, raft) =>
                request is DowngradeRequest { Action: not DowngradeRequest.Types.DowngradeAction.Validate }
            && etcd.Code == StatusCode.Unavailable && etcd.Detail == "etcdserver: request timed out" && raft.Message is DowngradeResponse),
        new("Targets of a downgrade", (request, etcd, raft) => EtcdRelease.IsAtLeast(3, 6)
            && etcd.Detail == "etcdserver: invalid downgrade target version"
            && (raft.Detail == "etcdserver: cluster has a downgrade job in progress"
                || (request is DowngradeRequest { Version: "3.4.0" } && raft.Message is not null))),
        new("Canceling without a downgrade", (_, etcd, raft) => EtcdRelease.IsAtLeast(3, 6)
            && etcd.Message is DowngradeResponse && raft.Detail == "etcdserver: no inflight downgrade job"),
        new("Version in the response to a downgrade", (_, etcd, raft) => EtcdRelease.IsAtLeast(3, 6)
            && etcd.Message is DowngradeResponse one && raft.Message is DowngradeResponse other
            && Equals(one.Header, other.Header) && other.Version == "3.7.0"),
        new("Spaces in the alarms of the status", (_, etcd, raft) => EtcdRelease.IsAtLeast(3, 7)
            && etcd.Message is StatusResponse one && raft.Message is StatusResponse other
            && WithoutSpaces(one).Equals(WithoutSpaces(other))),
        new("Leases in lists of keys", (request, etcd, raft) => EtcdRelease.IsAtLeast(3, 7)
            && etcd.Message is not null && raft.Message is not null
            && etcd.Message.Equals(WithoutLeasesOfKeys(request, MessageFields.Copy(raft.Message)))),
    ];

    /// <summary>The names of known differences that only occur in scenarios.</summary>
    public static IReadOnlyList<string> InScenarios { get; } = [LearnerStreams, MalformedMetadata, NegativeStartRevisions];

    /// <summary>The name of the known difference that explains two results, or null.</summary>
    public static string? Find(IMessage request, RpcResult etcd, RpcResult raft) =>
        All.FirstOrDefault(difference => difference.Covers(request, etcd, raft))?.Name;

    private static bool IsDenied(RpcResult result) => result.Detail is NoUser or NoSuchToken or PermissionDenied;

    private static StatusResponse WithoutSpaces(StatusResponse status)
    {
        var copy = status.Clone();
        for (var i = 0; i < copy.Errors.Count; i++) copy.Errors[i] = copy.Errors[i].Replace(" ", "", StringComparison.Ordinal);
        return copy;
    }

    /// <summary>Removes the leases that etcd omits: it answers a range of keys from its index, unless it must sort by value.</summary>
    private static IMessage? WithoutLeasesOfKeys(IMessage? request, IMessage? response)
    {
        switch (request, response)
        {
            case (RangeRequest { KeysOnly: true, SortTarget: not RangeRequest.Types.SortTarget.Value }, RangeResponse range):
                foreach (var pair in range.Kvs) pair.Lease = 0;
                break;
            case (TxnRequest txn, TxnResponse results):
                foreach (var (operation, result) in (results.Succeeded ? txn.Success : txn.Failure).Zip(results.Responses))
                {
                    WithoutLeasesOfKeys(operation.RequestRange, result.ResponseRange);
                    WithoutLeasesOfKeys(operation.RequestTxn, result.ResponseTxn);
                }

                break;
        }

        return response;
    }
}
