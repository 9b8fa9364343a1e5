// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;

namespace Raft.Simulation;

/// <summary>A packet on the simulated network: a consensus message, a call between members, or the response to a call.</summary>
/// <param name="From">The sender.</param>
/// <param name="To">The receiver.</param>
/// <param name="Kind">The name of the <see cref="MessageKind"/>, or "Call" or "Response".</param>
/// <param name="Message">The consensus message, or null for calls and their responses.</param>
internal readonly record struct Packet(MemberId From, MemberId To, string Kind, Message? Message)
{
    public Packet(Message message)
        : this(message.From, message.To, message.Kind.ToString(), message)
    {
    }

    /// <summary>The size of the entries or of the request.</summary>
    public int PayloadBytes { get; init; } = Message?.Entries.Sum(static entry => entry.Data.Length) ?? 0;

    /// <summary>Whether this is a call that uses the connection for reads and lease renewals.</summary>
    public bool IsRead { get; init; }

    /// <summary>The message fields to show in the trace.</summary>
    public string Detail => Message is null ? "" : $"term {Message.Term}, log {Message.Log}, commit {Message.Commit}"
        + (Message.Entries.Count > 0 ? $", entries {Message.Entries.Count}" : "")
        + (Message.Context > 0 ? $", round {Message.Context}" : "")
        + (Message.Snapshot is { } snapshot ? $", snapshot {snapshot.Last}" : "")
        + (Message.Reject ? ", rejected" : "");
}
