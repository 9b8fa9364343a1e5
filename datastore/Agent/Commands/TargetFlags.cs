// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using Raft.AgentApi;
using Raft.Client.Commands;

namespace Raft.Agent.Commands;

/// <summary>The flags that select an earlier state.</summary>
internal static class TargetFlags
{
    public static readonly Option<string> Time = new("--to") { Description = "The time to return to: \"5m ago\" or 2026-12-17T01:30:00Z." };
    public static readonly Option<long?> Revision = new("--revision") { Description = "The revision to return to." };

    /// <summary>Returns null if neither flag is given.</summary>
    public static RecoveryPoint? Read(CommandContext call) => (call.Get(Time), call.Get(Revision)) switch
    {
        (null, null) => null,
        ({ } text, null) => new(TimeArguments.ParseTime(text, DateTime.UtcNow)),
        (null, > 0 and var revision) => new(Revision: revision),
        _ => throw new FormatException("give either --to with a time, or --revision with a positive number"),
    };
}
