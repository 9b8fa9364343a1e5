// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Calls.Methods;

/// <summary>The purpose of a method. Administration changes the cluster, its users or its limits, or exports all of its data.</summary>
internal enum MethodKind
{
    Read,
    Write,
    Administration,
}

/// <summary>The callers that a method accepts while authentication is enabled.</summary>
internal enum Access
{
    Anyone,
    User,
    Root,

    /// <summary>Only the peer listener serves the method, and no limit applies to it.</summary>
    Peer,
}

/// <summary>The moment at which <see cref="Access"/> is checked. Clients can observe it, so it is the same as in etcd.</summary>
internal enum CheckTime
{
    /// <summary>Before the service runs, with this member's copy of the users.</summary>
    OnArrival,

    /// <summary>Before the service runs, once this member has applied all acknowledged changes.</summary>
    AfterBarrier,

    /// <summary>The service or the state machine checks it, usually together with the permissions for the request's keys.</summary>
    Later,
}

/// <summary>How a method treats the metadata of a client session.</summary>
internal enum SessionUse
{
    /// <summary>The call fails, so that the exactly-once guarantee is never silently dropped.</summary>
    Refused,

    /// <summary>The method proposes exactly one command, which gets the stamp.</summary>
    Stamped,

    /// <summary>The method is safe to retry without a session.</summary>
    Accepted,

    /// <summary>Not even validated, because clients attach their metadata to the calls of gRPC's own services too.</summary>
    Ignored,
}

[Flags]
internal enum MethodTraits
{
    None = 0,

    /// <summary>A learner serves the method.</summary>
    OnLearner = 1,

    /// <summary>A learner serves the method if its request is serializable.</summary>
    SerializableOnLearner = 2,

    /// <summary>
    /// A standby and a frozen source refuse the method, except for a serializable read. The state machine of a frozen source also refuses
    /// changes of users.
    /// </summary>
    NotOnStandby = 4,

    /// <summary>A call lasts as long as its client wishes, so it counts as a stream.</summary>
    Lasting = 8,

    /// <summary>Each connection has capacity for one such call, so a client that is connected can watch and keep its leases.</summary>
    Prepaid = 16,

    /// <summary>
    /// A member serves the method before it has caught up after its start. Only a method that reveals neither data nor users may have this
    /// trait. All others wait.
    /// </summary>
    WhileStarting = 32,

    /// <summary>The method frees space and reveals nothing, so a stuck member serves it even if it has reached no leader.</summary>
    FreesSpace = 64,

    /// <summary>A stream that may last for long, so a stopping member ends it at once. It serves other calls to their end.</summary>
    EndsAtStop = 128,
}

/// <summary>A row of the <see cref="MethodTable"/>. It is also the metadata of the method's endpoint.</summary>
internal sealed record MethodPolicy(
    string Name, MethodKind Kind, Access Access, CheckTime Check, SessionUse Sessions, MethodTraits Traits = MethodTraits.None)
{
    /// <summary>The policy of requests that call no method, such as health probes.</summary>
    public static MethodPolicy PlainHttp { get; } = new("", MethodKind.Read, Access.Anyone, CheckTime.OnArrival, SessionUse.Ignored);

    /// <summary>The full name of the service.</summary>
    public string Service { get; init; } = "";

    /// <summary>The method with the last part of its service, such as <c>KV/Put</c>.</summary>
    public string ShortName { get; init; } = "";

    /// <summary>Whether a call waits until the member has caught up after its start. The peer port never waits.</summary>
    public bool AwaitsStart => Access != Access.Peer && !Has(MethodTraits.WhileStarting);

    public bool Has(MethodTraits trait) => (Traits & trait) != MethodTraits.None;
}
