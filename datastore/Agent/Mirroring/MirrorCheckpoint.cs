// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;
using Google.Protobuf;
using Raft.AgentApi;
using Raft.Client.Commands;

namespace Raft.Agent.Mirroring;

/// <summary>The position of the mirror. It is stored as a key of the target, in the same transaction as the data.</summary>
/// <param name="Revision">The source revision that the target has reached.</param>
/// <param name="IsCopied">Whether changes after the revision can be applied. Otherwise, all keys must be compared first.</param>
/// <param name="SplitRevisions">See <see cref="MirrorProgress.SplitRevisions"/>.</param>
internal sealed record MirrorCheckpoint(
    int Version, ulong SourceClusterId, string Prefix, long Revision = 0, bool IsCopied = false, long SplitRevisions = 0)
{
    public const int CurrentVersion = 1;

    public static ByteString Key => RevisionRaise.MirrorKey;

    /// <summary>The target revision at which this checkpoint is written, unless another client has written to the target first.</summary>
    public long TargetRevision { get; init; }

    /// <summary>
    /// Whether the last steps of the cutover have begun. From then on, lease expiry and the revision bump also advance the target's
    /// revision.
    /// </summary>
    public bool IsFinishing { get; init; }

    public static MirrorCheckpoint Decode(ByteString value)
    {
        try
        {
            return JsonSerializer.Deserialize<MirrorCheckpoint>(value.Span, JsonSerializerOptions.Web) is { Version: CurrentVersion } found
                ? found
                : throw new JsonException($"Expected version {CurrentVersion}.");
        }
        catch (JsonException error)
        {
            throw new AgentException(
                AgentFailureReason.InvalidTask,
                $"The target's key '{Key.ToStringUtf8()}' is not a checkpoint of this release. Start again with an empty cluster.", error);
        }
    }

    public ByteString Encode() => ByteString.CopyFrom(JsonSerializer.SerializeToUtf8Bytes(this, JsonSerializerOptions.Web));
}
