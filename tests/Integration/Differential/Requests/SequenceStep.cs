// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Differential.Tests.Comparison;
using Raft.Protocol.Etcd;

namespace Raft.Differential.Tests.Requests;

/// <summary>A client action. Its values may be placeholders; see <see cref="Placeholders"/>.</summary>
/// <param name="User">The user whose last token is sent, or null for no token.</param>
internal abstract record SequenceStep(string? User)
{
    protected string By => User is null ? "" : $" by {User}";
}

/// <summary>A unary request, or a single lease renewal on a stream.</summary>
/// <param name="User">See <see cref="SequenceStep"/>.</param>
internal sealed record CallStep(IMessage Request, string? User = null) : SequenceStep(User)
{
    /// <summary>Whether a <see cref="RangeRequest"/> goes to RangeStream. The result then consists of all pages.</summary>
    public bool IsStreamed { get; init; }

    public override string ToString() => (IsStreamed ? "streamed " : "") + MessageText.Of(Request) + By;
}

/// <summary>A message on a watch stream. The first message opens the stream.</summary>
/// <param name="Stream">The number of the stream, less than <see cref="StreamCount"/>.</param>
/// <param name="User">The user whose token opens the stream.</param>
internal sealed record WatchStep(int Stream, WatchRequest Request, string? User = null) : SequenceStep(User)
{
    public const int StreamCount = 3;

    /// <summary>
    /// The stream for watchers with a future start revision. They need a dedicated stream, because a stream with such a watcher does not
    /// count as synced.
    /// </summary>
    public const int FutureStream = 2;

    public override string ToString() => $"stream {Stream}: {MessageText.Of(Request)}" + By;
}
