// SPDX-License-Identifier: Apache-2.0

namespace Raft.Node;

/// <summary>The type of a rejection. The server maps it to the gRPC status code of the same name.</summary>
public enum NodeErrorKind
{
    /// <summary>The cluster cannot process the request now, or did not respond. The request may have taken effect.</summary>
    Unavailable,

    /// <summary>The current state of the cluster does not allow the request.</summary>
    FailedPrecondition,

    /// <summary>The requested resource does not exist.</summary>
    NotFound,

    /// <summary>A resource limit has been exceeded.</summary>
    ResourceExhausted,

    /// <summary>This member's store is damaged. The request may have taken effect.</summary>
    DataLoss,
}

/// <summary>The reason for a rejection. Clients match on etcd's error messages, so the messages must not change.</summary>
/// <param name="Message">The error message, including a prefix such as <c>etcdserver:</c>.</param>
public sealed record NodeError(NodeErrorKind Kind, string Message)
{
    /// <summary>The request timed out while there was no leader. It has not taken effect.</summary>
    public static readonly NodeError NoLeader = Unavailable("no leader");

    /// <summary>The cluster is a standby or a frozen source, so the lease was not renewed.</summary>
    public static readonly NodeError RenewalsStopped =
        new(NodeErrorKind.Unavailable, "raftserver: this cluster is a standby or is frozen, and renews no leases");

    /// <summary>A new leader has overwritten the request's log entry.</summary>
    public static readonly NodeError LeaderChanged = Unavailable("leader changed");

    /// <summary>The request timed out. It may still take effect.</summary>
    public static readonly NodeError Timeout = Unavailable("request timed out");

    /// <summary>
    /// The leader that accepted the request has been replaced. The request may have taken effect or may still do so.
    /// </summary>
    public static readonly NodeError LeaderFailed = Unavailable("request timed out, possibly due to previous leader failure");

    /// <summary>The connection to the leader was lost. The request may have taken effect.</summary>
    public static readonly NodeError ConnectionLost = Unavailable("request timed out, possibly due to connection lost");

    /// <summary>The request was dropped, because its caller had left.</summary>
    public static readonly NodeError Abandoned = new(NodeErrorKind.Unavailable, "raftserver: the client has stopped waiting");

    /// <summary>The member is shutting down or has been removed.</summary>
    public static readonly NodeError Stopped = Unavailable("server stopped");

    /// <summary>The request has had no effect. The status code makes clients try another member.</summary>
    public static readonly NodeError Damaged = new(
        NodeErrorKind.Unavailable, "raftserver: the store of this member is damaged; use another member");

    /// <summary>The other members may apply the write, so the status code must not make clients resend it.</summary>
    public static readonly NodeError DamagedDuringWrite = new(
        NodeErrorKind.DataLoss, "raftserver: the store of this member is damaged; the write may have taken effect on the other members");

    /// <summary>A quorum has no disk space for the write. Clients know this message from etcd's quota.</summary>
    public static readonly NodeError VolumesFull = new(NodeErrorKind.ResourceExhausted, KeyValue.StoreError.NoSpace.Message);

    /// <summary>Too few voters are active for a membership change.</summary>
    public static readonly NodeError Unhealthy = Unavailable("unhealthy cluster");

    /// <summary>The leader has too many uncommitted entries, or has refused a forwarded request for its own load.</summary>
    public static readonly NodeError TooManyRequests = new(NodeErrorKind.ResourceExhausted, "etcdserver: too many requests");

    /// <summary>This member has too many pending requests.</summary>
    public static readonly NodeError TooManyPendingRequests = TooManyRequests with { Cause = nameof(NodeOptions.PendingRequestsMax) };

    /// <summary>The pending requests of this member are too large.</summary>
    public static readonly NodeError TooManyPendingBytes = TooManyRequests with { Cause = nameof(NodeOptions.PendingBytesMax) };

    /// <summary>Only the leader can process the request.</summary>
    public static readonly NodeError NotLeader = Precondition("not leader");

    /// <summary>The target of a leadership transfer is not a voter.</summary>
    public static readonly NodeError BadTransferee = Precondition("bad leader transferee");

    public static readonly NodeError MemberNotFound = new(NodeErrorKind.NotFound, "etcdserver: member not found");

    /// <summary>Another member already uses one of the peer URLs.</summary>
    public static readonly NodeError PeerUrlExists = Precondition("Peer URLs already exists");

    /// <summary>After the change, the started voters would not form a quorum.</summary>
    public static readonly NodeError NotEnoughStarted = Precondition("re-configuration failed due to not enough started members");

    /// <summary>The request timed out while waiting for another membership change to complete.</summary>
    public static readonly NodeError ChangeInProgress = Unavailable("another membership change is in progress, try again");

    /// <summary>The member to promote is already a voter.</summary>
    public static readonly NodeError NotLearner = Precondition("can only promote a learner member");

    /// <summary>The learner has not caught up with the leader.</summary>
    public static readonly NodeError LearnerNotReady = Precondition("can only promote a learner member which is in sync with leader");

    public static readonly NodeError TooManyLearners = Precondition("too many learner members in cluster");

    /// <summary>Learners do not serve clients. The server chooses the status code by the client's version.</summary>
    public static readonly NodeError NotForLearner = Unavailable("rpc not supported for learner");

    /// <summary>A member running a newer version has forwarded a request that the leader does not support.</summary>
    public static readonly NodeError UnknownRequest = new(
        NodeErrorKind.FailedPrecondition, "raftserver: the leader runs an older version that does not support this request");

    public static readonly NodeError ClusterVersionTooLow = new(
        NodeErrorKind.FailedPrecondition, "raftserver: the request needs a higher cluster version; complete the upgrade of all members");

    /// <summary>Whether this is one of the three errors that clients see as <see cref="TooManyRequests"/>.</summary>
    public bool IsOverload => Message == TooManyRequests.Message;

    /// <summary>Distinguishes errors that have the same message. It does not leave the member.</summary>
    private string? Cause { get; init; }

    /// <summary>The leader cannot return the response to the follower. The request may have taken effect.</summary>
    public static NodeError ResponseLost(string reason) =>
        new(NodeErrorKind.Unavailable, $"raftserver: the leader could not return the response: {reason}");

    private static NodeError Unavailable(string text) => new(NodeErrorKind.Unavailable, "etcdserver: " + text);

    private static NodeError Precondition(string text) => new(NodeErrorKind.FailedPrecondition, "etcdserver: " + text);
}
