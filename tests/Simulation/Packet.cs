// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;

namespace Raft.Simulation.Tests;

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

    /// <summary>The message fields to show in the trace.</summary>
    public string Detail => Message is null ? "" : $"term {Message.Term}, log {Message.Log}, commit {Message.Commit}"
        + (Message.Entries.Count > 0 ? $", entries {Message.Entries.Count}" : "")
        + (Message.Context > 0 ? $", round {Message.Context}" : "")
        + (Message.Snapshot is { } snapshot ? $", snapshot {snapshot.Last}" : "")
        + (Message.Reject ? ", rejected" : "");
}
