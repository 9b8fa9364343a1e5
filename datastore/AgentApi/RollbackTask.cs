// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Serialization;

namespace Raft.AgentApi;

/// <summary>
/// Returns the keys under a prefix to an earlier state, with ordinary writes to the running cluster. The task can run any number of times,
/// because it leaves alone each key that has changed after <see cref="RequestedRevision"/>.
/// </summary>
/// <param name="Members">Client ports of the cluster. After a failure, the agent uses the next one.</param>
/// <param name="Target">A time or a revision.</param>
public sealed record RollbackTask(
    ClusterLocation Cluster, MemberAccess Members, string Prefix, RecoveryPoint Target, string ScratchDirectory) : AgentTask
{
    /// <summary>The cluster's revision at the time of the request. Only a preview may omit it, and then uses the current one.</summary>
    public long? RequestedRevision { get; init; }

    /// <summary>Whether to report the differences instead of writing them.</summary>
    public bool IsPreview { get; init; }

    /// <summary>The source for targets that the cluster's own history cannot serve.</summary>
    public StoreSettings? Store { get; init; }

    /// <summary>Whether an archiver is writing to <see cref="Store"/>, so that the newest writes are worth waiting for.</summary>
    public bool IsArchiving { get; init; }

    /// <summary>The command that errors recommend for finding a target.</summary>
    [JsonIgnore]
    public string HistoryCommand { get; init; } = "kubectl raft history";

    /// <summary>If set, a preview waits for one client to fetch the values of the listed keys.</summary>
    public ValueReader? Values { get; init; }
}

/// <summary>Admits the client that has asked for the values of a preview, which must not appear in a resource or a log.</summary>
/// <param name="TokenSha256">The hexadecimal SHA-256 hash of the client's bearer token.</param>
/// <param name="Port">A loopback port, which only <c>kubectl port-forward</c> can reach from outside the pod.</param>
public sealed record ValueReader(string TokenSha256, int Port = ValueReader.DefaultPort)
{
    public const int DefaultPort = 8081;
}

/// <summary>The beginnings of two values of a key, as printable text. A value is null if the key does not exist.</summary>
public sealed record PreviewedValues(string Key, string? Current, string? Target);
