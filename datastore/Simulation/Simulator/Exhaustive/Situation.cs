// SPDX-License-Identifier: Apache-2.0

using Raft.World;

namespace Raft.Simulation.Exhaustive;

/// <summary>A state from which the search starts, and its bounds. Deliveries and syncs count only towards the depth.</summary>
/// <param name="Staging">The lab scenario that leads to the state.</param>
/// <param name="Events">
/// The faults and requests. Each can happen once, to any member and at any moment. At most one is a <c>get</c>, and one an <c>ask</c>.
/// </param>
/// <param name="Depth">The greatest number of events in one order.</param>
internal sealed record Situation(string Name, Scenario Staging, IReadOnlyList<string> Events, int Depth)
{
    private const string Elected = "10 timeout 1";

    /// <summary>The cluster grows from three voters to five, and commits a write without members 2 and 3.</summary>
    private const string Grown = "1000 put a, 1100 voter 4, 2500 voter 5, 4000 cut 1 4 5 / 2 3, 4010 put b, 4500 cut 1 / 4 5, 4500 freeze";

    /// <summary>A write is committed, which only the leader knows.</summary>
    private const string Unannounced = $"{Elected}, 1000 put a, 1150 cut 1 > 2 3, 1300 freeze";

    public static IReadOnlyList<Situation> All { get; } =
    [
        Of("election", 3, "0 freeze", "timeout, timeout, power", 17),

        // Members 1 and 3 have different entries that no leader has committed, as in figure 8 of the Raft paper.
        Of("leader-change", 3, "0 stage 1 1-2 3, 0 stage 2 1 3, 0 stage 3 1-3 3, 0 freeze", "timeout, timeout, power", 18),

        // An entry is committed, and member 3 has it only in memory.
        Of("unsynced-entry", 3, $"{Elected}, 1000 stall 3 9000, 1000 put a, 1350 cut 1 / 2 3, 1350 freeze",
            "timeout, timeout, power, twice", 15),

        Of("read", 3, Unannounced, "get, timeout, beat", 22),
        Of("follower-read", 3, Unannounced, "ask, timeout, power", 20),
        Of("two-reads", 3, $"{Elected}, 1300 freeze", "ask, get, timeout", 22),
        Of("read-in-transfer", 3, Unannounced, "ask, lead 2, put b", 20),
        Of("read-by-learner", 3, $"{Elected}, 1000 add 4, 2800 freeze", "ask, timeout", 22),
        Of("read-in-promotion", 2, $"{Elected}, 1000 add 3, 2800 freeze", "ask, promote 3, timeout", 26),
        Of("read-in-removal", 3, $"{Elected}, 1300 freeze", "ask, remove 3, timeout", 20),

        // Member 3 has won an election, which members 1 and 2 do not know.
        Of("read-of-5", 5, $"{Elected}, 1000 cut 1 2 / 3 4 5, 1100 suspect 4, 1100 suspect 5, 1100 timeout 3, 1600 freeze",
            "ask, put a", 16),

        // A snapshot is in flight to member 3.
        Of("snapshot", 3, $"{Elected}, 1000 crash 3, 1100 put a, 1500 compact 1, 1600 start 3, 2200 freeze",
            "put b, timeout, power, twice", 15),
        Of("promotion", 2, $"{Elected}, 1000 add 3, 2800 freeze", "promote 3, timeout, power", 25),
        Of("remove-follower", 3, $"{Elected}, 1300 freeze", "remove 3, timeout, power", 19),
        Of("remove-leader", 3, $"{Elected}, 1300 freeze", "remove 1, timeout, power", 18),

        // Only with two voters are the remaining ones no quorum of the old configuration.
        Of("remove-follower-of-2", 2, $"{Elected}, 1300 freeze", "remove 2, timeout, timeout, power, power", 40),
        Of("remove-leader-of-2", 2, $"{Elected}, 1300 freeze", "remove 1, timeout, timeout, power, power", 32),

        // Member 2 applies slowly, so it can be asked to campaign before it has applied its own removal.
        Of("remove-successor", 2, $"{Elected}, 900 lag 2, 1000 put a, 1500 freeze", "remove 2, lead 2, put b", 26),

        // Member 3 has received two changes, and has not synced them, or not applied them.
        Of("two-changes", 3, $"{Elected}, 900 stall 3 9000, {Grown}", "timeout, tear", 20),
        Of("slow-apply", 3, $"{Elected}, 900 lag 3, {Grown}", "timeout, power", 19),
    ];

    /// <summary>The depth of the small version, which takes about a second. Each further event roughly doubles the states.</summary>
    public int SmallDepth => Math.Clamp(Depth - 6, 10, 16);

    /// <exception cref="FormatException">No situation has this name.</exception>
    public static Situation Find(string name) => All.FirstOrDefault(one => one.Name == name)
        ?? throw new FormatException($"unknown situation '{name}'; expected one of {string.Join(", ", All.Select(one => one.Name))}");

    private static Situation Of(string name, int voters, string staging, string events, int depth)
    {
        var script = ScriptAction.ParseScript(staging);
        return new(name, new(voters, Seed: 1, Rule: "", script, script[^1].At), events.Split(", "), depth);
    }
}
